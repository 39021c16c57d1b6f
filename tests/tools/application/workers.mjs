// Starts three cluster workers or threads. Each time the oldest is killed, the remaining ones visit again.
import cluster from 'node:cluster';
import { once } from 'node:events';
import { isMainThread, parentPort, Worker } from 'node:worker_threads';

const send = (port, message) => (port.postMessage ? port.postMessage(message) : port.send(message));

if (cluster.isPrimary && isMainThread) {
  const workers = [];
  while (workers.length < 3) {
    workers.push(process.argv[2] === 'cluster' ? cluster.fork() : new Worker(new URL(import.meta.url)));
    await once(workers.at(-1), 'message');
  }
  while (workers.length > 0) {
    for (const worker of workers) {
      send(worker, 'visit');
      console.log((await once(worker, 'message'))[0]);
    }
    const oldest = workers.shift();
    await (oldest.terminate?.() ?? oldest.process.kill('SIGKILL'));
  }
} else {
  const { visit } = await import('./db.mjs');
  const port = parentPort ?? process;
  port.on('message', async () => send(port, await visit()));
  send(port, 'ready');
}
