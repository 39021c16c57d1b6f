/**
 * Realistic values: JSON records with names, numbers, dates and sentences. They are distinct, and identical in every
 * run. A 16 KiB block of them compresses to a third.
 */
import { Prng, utf8 } from '@tessera/base';

/** Ordered by frequency. As in natural text, the word of rank r is drawn about 1/r times as often as the first. */
const WORDS =
  `the of and to in is that it for was on with as be at by this had not are but from or have an they which one you were her all she there
would their we him been has when who will more no if out so said what up its about into than them can only other new some could time these two may then do first
any my now such like our over man me even most made after also did many before must through back years where much your way well down should because each
just those people how too little state good very make world still own see men work long get here between both life being under never day same another know
while last might us great old year off come since against go came right used take three delivery payment invoice customer order address street warehouse
shipped returned pending account network server release version error request garden window kitchen winter summer river mountain coffee bicycle ticket station
library museum concert meeting report budget contract engineer teacher doctor student company market price weather holiday village island bridge`.split(
    /\s+/,
  );
const FIRST =
  'Anna Bruno Chloe David Elena Farid Greta Hugo Ines Jonas Karin Liam Maya Nils Olga Pavel Rosa Samir Tessa Viktor'.split(
    ' ',
  );
const LAST =
  'Almeida Becker Castro Dubois Eriksen Fischer Garcia Hansen Ivanova Jensen Keller Larsen Moreau Novak Okafor Petrov Rossi Silva Tanaka Weber'.split(
    ' ',
  );
const CITIES =
  'Amsterdam Barcelona Copenhagen Dublin Edinburgh Florence Geneva Hamburg Istanbul Krakow Lisbon Munich Oslo Prague Vienna Zurich'.split(
    ' ',
  );
const TEXT_CHARS = 250;

/** Generates `count` records of about 400 bytes from `seed`. */
export function recordsOf(count: number, seed: number): Uint8Array[] {
  const random = new Prng(seed);
  const of = (list: readonly string[]): string => random.pick(list);
  const word = (): string => WORDS[Math.floor(WORDS.length ** random.float()) - 1] as string;
  return Array.from({ length: count }, (_, i) => {
    const [first, last] = [of(FIRST), of(LAST)];
    const words: string[] = [];
    for (let length = 0; length < TEXT_CHARS; length += (words.at(-1)?.length ?? 0) + 1) words.push(word());
    const day = (): string =>
      `2026-${String(1 + random.int(0, 12)).padStart(2, '0')}-${String(1 + random.int(0, 28)).padStart(2, '0')}`;
    const record = {
      id: seed * count + i,
      name: `${first} ${last}`,
      email: `${first}.${last}${random.int(0, 1000)}@example.com`.toLowerCase(),
      city: of(CITIES),
      created: day(),
      total: random.int(0, 1_000_000) / 100,
      paid: random.int(0, 4) > 0,
      note: words.join(' '),
    };
    return utf8(JSON.stringify(record));
  });
}
