// Visits as the owner, through a second handle, and after that handle has taken over.
import { open } from 'tessera-kv/kv';
import { db, visit } from './db.mjs';

const second = await open(process.env.DATA);
await visit();
await visit(second);
await db.close();
const result = await visit(second);
await second.close();
console.log(result);
