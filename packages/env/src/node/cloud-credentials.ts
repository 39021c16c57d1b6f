/**
 * Distinguishes an outage of the service that issues credentials from their absence. The first is retried like an outage of
 * the storage or of KMS, and the second is a mistake in the configuration, which must fail at once.
 */
import { describeError } from '@tessera/base';
import { backoffMs, type Clock, sleep } from '../index.ts';

export const OUTAGE_PAUSE = { baseMs: 400, capMs: 10_000 } as const;
/** How long an outage of a cloud service is retried. S3 can answer SlowDown for a minute or more while it scales a prefix. */
export const OUTAGE_MS = 180_000;
/** The retry period for an endpoint that has never responded, which is usually a mistake in the URL. */
export const UNREACHABLE_MS = 6000;

const NO_RESPONSE =
  /ECONN|EPIPE|ETIMEDOUT|EAI_AGAIN|E(HOST|NET)UNREACH|ENOTFOUND|time ?d? ?out|socket hang up|network.error/i;
/** The sources that have issued credentials to this process. */
const working = new Set<string>();

export class CredentialError extends Error {
  readonly isOutage: boolean;

  constructor(message: string, isOutage: boolean) {
    super(message);
    this.isOutage = isOutage;
  }
}

export interface CredentialSource {
  /** Identifies the cloud and the identity. */
  readonly name: string;
  /** Whether the environment names a service. Otherwise an SDK only probes for one, which most machines do not have. */
  readonly isConfigured: boolean;
  /** What to do if there are no credentials. */
  readonly advice: string;
}

/** Calls `fetch` once. Rejects with {@link CredentialError}. */
export async function fetchCredentials<T>(
  { name, isConfigured, advice }: CredentialSource,
  fetch: () => Promise<T>,
): Promise<T> {
  try {
    const credentials = await fetch();
    working.add(name);
    return credentials;
  } catch (error) {
    if (error instanceof CredentialError) throw error;
    const { $metadata, statusCode, status, code } = error as Record<string, never>;
    const text = describeError(error);
    // Some SDKs keep the status of the response only in the message.
    const found = Number(
      Object($metadata).httpStatusCode ?? statusCode ?? status ?? /status(?: code)?: (\d{3})/.exec(text)?.[1],
    );
    const isBusy =
      found >= 500 || found === 408 || found === 429 || /Throttl|IDPCommunication/.test((error as Error).name);
    const isSilent = !(found > 0) && NO_RESPONSE.test(`${code} ${text}`) && (isConfigured || working.has(name));
    const reason = `${text.split('\n').slice(0, 3).join(' ')}${found > 0 && !text.includes(`${found}`) ? ` (HTTP ${found})` : ''}`;
    if (!isBusy && !isSilent) throw new CredentialError(`no credentials (${reason}): ${advice}`, false);
    throw new CredentialError(
      `the credential service is unavailable (${reason}): check that service, and try again`,
      true,
    );
  }
}

/** Repeats `work` while the time since its first attempt is below what `limitMsOf` returns for the error. */
export async function retryOutage<T>(
  clock: Clock,
  work: () => Promise<T>,
  limitMsOf = (error: unknown): number => (error instanceof CredentialError && error.isOutage ? OUTAGE_MS : 0),
): Promise<T> {
  const startMs = clock.monotonicMs();
  for (let attempt = 0, pausedMs = 0; ; attempt++) {
    try {
      return await work();
    } catch (error) {
      if (Math.max(pausedMs, clock.monotonicMs() - startMs) >= limitMsOf(error)) throw error;
      const pauseMs = backoffMs(OUTAGE_PAUSE, attempt);
      await sleep(clock, pauseMs);
      pausedMs += pauseMs;
    }
  }
}
