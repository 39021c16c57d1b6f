/**
 * Compares Tessera with the recordings: `npm run -s suite -- recordings [--all] [text]`. It prints how many
 * responses in each file match. For requests whose name, signature or file contains `text`, it prints the first
 * difference.
 */
import { answerOf, differenceOf, isOfPackage, readRecordings, readTables } from './recordings.ts';

const words = process.argv.slice(2).filter((word) => !word.startsWith('--'));
const shownMax = process.argv.includes('--all') ? Number.POSITIVE_INFINITY : 8;
const rows = readTables();
const counts = new Map<string, { same: number; all: number }>();
let shown = 0;
for (const recording of readRecordings().filter(isOfPackage)) {
  const { file, name, sigs = [] } = recording;
  if (words.length > 0 && !words.some((word) => [file, name, ...sigs].some((text) => text.includes(word)))) continue;
  const count = counts.get(file) ?? { same: 0, all: 0 };
  counts.set(file, count);
  count.all++;
  let difference: string | undefined;
  try {
    difference = recording.stream !== true ? differenceOf(recording, answerOf(recording, rows)) : 'not a plan';
  } catch (error) {
    difference = (error as Error).stack ?? String(error);
  }
  if (difference === undefined) count.same++;
  else if (words.length > 0 && shown++ < shownMax) console.log(`${name}\n  ${recording.text}\n  ${difference}\n`);
}
for (const [file, { same, all }] of counts)
  console.log(`${String(same).padStart(5)} of ${String(all).padStart(5)}  ${file}`);
