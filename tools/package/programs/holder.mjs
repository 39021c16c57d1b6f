/** Opens the directory in the argument, counts the start, and keeps it open until standard input ends. */
import { open } from 'tessera-kv/kv';

try {
  const kv = await open(process.argv[2]);
  const starts = ((await kv.get(['starts'])) ?? 0) + 1;
  await kv.set(['starts'], starts);
  console.log(`holding ${starts}`);
  process.stdin.resume();
} catch (error) {
  console.log(error.code ?? error);
}
