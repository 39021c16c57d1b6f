// Keyv's conformance suite for storage adapters.
import keyvSuite, { keyvIteratorTests } from '@keyv/test-suite';
import Keyv from 'keyv';
import { KeyvTessera } from 'tessera-kv/keyv';
import { open } from 'tessera-kv/kv';
import * as vitest from 'vitest';

const db = await open(':memory:');
vitest.afterAll(() => db.close());
for (const suite of [keyvSuite, keyvIteratorTests]) suite(vitest, Keyv, () => new KeyvTessera(db));
