/**
 * Removes user data from log lines (`security.redact-info-log`).
 *
 * Code logs user data in three forms: as bytes, in a field that is named after a key, or inside a sentence such as an
 * error message, where keys are in upper-case hex and values are quoted. A sentence does not reveal which of its
 * numbers are keys, so every word that could be one is replaced.
 */
import { describeError } from './errors.ts';
import type { LogFields, LogFunction, Logger } from './logger.ts';
import { isBytes, isError } from './realms.ts';

const KEY_FIELD = /^(keys?|primary|prefix)$|Keys?$/;
const HEX_OR_QUOTED = /(?<![\w:./-])(?:[0-9A-F]{2})+(?!\w|[.:/-]\w)|"(?:[^"\\]|\\.)*"|(?<!\w)'[^']*'/g;
/** The parts of a URL of the HTTP API that can contain keys. */
const KEY_IN_URL = /(?<=\/keys?\/).*|(?<=\?).*/s;

export function redactingLogger(log: Logger): Logger & { setLevel(level: string): void } {
  const redacting = (write: LogFunction | undefined): LogFunction | undefined =>
    write && ((message, fields) => write(redactText(message), fields && redactFields(fields)));
  return {
    get debug() {
      return redacting(log.debug);
    },
    get info() {
      return redacting(log.info);
    },
    get warn() {
      return redacting(log.warn);
    },
    get error() {
      return redacting(log.error);
    },
    child: (fields) => redactingLogger(log.child(redactFields(fields))),
    setLevel: (level) => (log as { setLevel?(level: string): void }).setLevel?.(level),
  };
}

function redactFields(fields: object): LogFields {
  return Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, redactValue(name, value)]));
}

function redactValue(name: string, value: unknown): unknown {
  if (isError(value)) return redactText(describeError(value));
  if (isBytes(value)) return '?';
  if (Array.isArray(value)) return value.map((item) => redactValue(name, item));
  if (typeof value === 'object' && value !== null) return redactFields(value);
  if (typeof value !== 'string') return value;
  if (KEY_FIELD.test(name)) return '?';
  return value.startsWith('/') ? value.replace(KEY_IN_URL, '?') : redactText(value);
}

/** A single word, such as an address or a timestamp, is not a sentence and stays. */
function redactText(text: string): string {
  return text.includes(' ') ? text.replace(HEX_OR_QUOTED, '?') : text;
}
