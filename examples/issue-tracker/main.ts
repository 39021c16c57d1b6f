/** Runs the issue tracker: `node main.ts [directory or cluster URL] [port] [release, 1 or 2]`. */
import { open } from '@tessera/kv';
import { createTrackerServer } from './http.ts';
import { openTracker } from './tracker.ts';

const [location = './tracker-data', port = '8080', release = '2'] = process.argv.slice(2);
const tracker = await openTracker(await open(location), { release: release === '1' ? 1 : 2 });
createTrackerServer(tracker).listen(Number(port), '127.0.0.1', () => console.log(`http://127.0.0.1:${port}`));
