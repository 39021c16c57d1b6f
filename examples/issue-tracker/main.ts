/** Runs the issue tracker: `node main.ts [directory or cluster URL] [port]`. */
import { open } from '@tessera/kv';
import { createTrackerServer } from './http.ts';
import { openTracker } from './tracker.ts';

const [location = './tracker-data', port = '8080'] = process.argv.slice(2);
const tracker = await openTracker(await open(location));
createTrackerServer(tracker).listen(Number(port), '127.0.0.1', () => console.log(`http://127.0.0.1:${port}`));
