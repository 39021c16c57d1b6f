// `next build` renders this route in a process of its own.
import { visit } from '../db.mjs';

export const dynamic = 'force-static';

export async function GET() {
  return new Response(await visit());
}
