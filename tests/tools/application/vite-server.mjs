// Renders the application through Vite, and again whenever Vite has noticed an edit.
import { createServer } from 'vite';

const vite = await createServer({ server: { middlewareMode: true, ws: false }, appType: 'custom' });
for (let previous; ; await new Promise((resolve) => setTimeout(resolve, 100))) {
  const { visit } = await vite.ssrLoadModule('/db.mjs');
  if (visit !== previous) console.log(await visit());
  previous = visit;
}
