/** Data access for the pages: polling while the page is visible, and writes with the CSRF protection header. */
import { useEffect, useState } from 'preact/hooks';
import { CHANGE_HEADER } from '../src/api.ts';
import { authorization, refused } from './login.tsx';

export interface Live<T> {
  /** The last successful response. It is kept while the same request is repeated or fails, but never shown for another one. */
  readonly data: T | undefined;
  /** The error of the last request, if it failed. */
  readonly error: string | undefined;
}

/** Maximum fraction of the time spent waiting for responses. A large, slow cluster is therefore polled less often. */
const BUSY_SHARE = 0.05;
/** Slow responses delay the next request by at most this long, because their cause may be an outage that has ended. */
const BACKOFF_MS_MAX = 10_000;
/** The delay after a failure of the cluster or the network. */
const RETRY_MS = 2000;
const TIMEOUT_MS = 20_000;

/** PD has rejected the request itself, so a quick retry would not help. */
class RejectedError extends Error {}

/** Repeats the request of each mounted {@link useLive}. */
const pollers = new Set<() => Promise<void>>();

async function ask<T>(path: string, init: RequestInit = {}): Promise<T> {
  const headers = { ...authorization(), ...init.headers };
  const response = await fetch(path, { signal: AbortSignal.timeout(TIMEOUT_MS), ...init, headers });
  const text = await response.text();
  let answer: unknown;
  try {
    answer = JSON.parse(text);
  } catch {
    answer = text;
  }
  if (response.status === 401) refused(String(answer));
  if (response.ok) return answer as T;
  const message = typeof answer === 'string' && answer !== '' ? answer : `HTTP ${response.status}`;
  throw response.status < 500 ? new RejectedError(message) : new Error(message);
}

export function messageOf(error: unknown): string {
  if (error instanceof TypeError) return 'cannot reach the placement driver';
  return error instanceof Error ? error.message : String(error);
}

/**
 * Polls `path`, which is relative to `/dashboard/`. If `path` is undefined, no request is sent. Paths with the same
 * `subject` request the same view, so the response to one is shown until the next has arrived.
 */
export function useLive<T>(path: string | undefined, everyMs = 5000, subject = path): Live<T> {
  const [state, setState] = useState<Live<T> & { readonly subject: string | undefined }>();
  useEffect(() => {
    if (path === undefined) return;
    let timer = 0;
    /** Counts the requests. Only the response to the last one is used. */
    let latest = 0;
    const poll = async (): Promise<void> => {
      clearTimeout(timer);
      // The event `visibilitychange` resumes the polling.
      if (document.hidden) return;
      const [request, startMs] = [++latest, performance.now()];
      let delayMs = everyMs;
      try {
        const data = await ask<T>(path);
        if (request !== latest) return;
        setState({ subject, data, error: undefined });
        delayMs = Math.max(everyMs, Math.min(BACKOFF_MS_MAX, (performance.now() - startMs) / BUSY_SHARE));
      } catch (error) {
        if (request !== latest) return;
        setState((old) => ({
          subject,
          data: old?.subject === subject ? old?.data : undefined,
          error: messageOf(error),
        }));
        if (!(error instanceof RejectedError)) delayMs = RETRY_MS;
      }
      timer = setTimeout(() => void poll(), delayMs);
    };
    void poll();
    pollers.add(poll);
    document.addEventListener('visibilitychange', poll);
    return () => {
      latest++;
      clearTimeout(timer);
      pollers.delete(poll);
      document.removeEventListener('visibilitychange', poll);
    };
  }, [path, everyMs, subject]);
  return state !== undefined && state.subject === subject ? state : { data: undefined, error: undefined };
}

/** Repeats all requests of the page now. */
export function reload(): Promise<unknown> {
  return Promise.all(Array.from(pollers, (poll) => poll()));
}

/** Sends a change, and then reloads the data of the page. If the change succeeds, this also waits for the new data. */
export async function change(path: string, body: unknown): Promise<unknown> {
  try {
    const response = await ask(path, { method: 'POST', headers: { [CHANGE_HEADER]: '1' }, body: JSON.stringify(body) });
    await reload();
    return response;
  } catch (error) {
    void reload();
    throw error;
  }
}
