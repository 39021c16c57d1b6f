/** Data access for the pages: polling while the page is visible, and writes with the CSRF protection header. */
import { useEffect, useState } from 'preact/hooks';
import { CHANGE_HEADER } from '../src/api.ts';
import { authorization, refused } from './login.tsx';

export interface Live<T> {
  /** The last successful response. It is kept while the next request is in flight or fails. */
  readonly data: T | undefined;
  /** The error of the last request, if it failed. */
  readonly error: string | undefined;
}

/** Maximum fraction of the time spent waiting for responses. A large, slow cluster is therefore polled less often. */
const BUSY_SHARE = 0.05;
const TIMEOUT_MS = 20_000;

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
  if (!response.ok) throw new Error(typeof answer === 'string' && answer !== '' ? answer : `HTTP ${response.status}`);
  return answer as T;
}

export function messageOf(error: unknown): string {
  if (error instanceof TypeError) return 'cannot reach the placement driver';
  return error instanceof Error ? error.message : String(error);
}

/** Polls `path`, which is relative to `/dashboard/`. If `path` is undefined, no request is sent. */
export function useLive<T>(path: string | undefined, everyMs = 5000): Live<T> {
  const [state, setState] = useState<Live<T>>({ data: undefined, error: undefined });
  useEffect(() => {
    if (path === undefined) {
      setState({ data: undefined, error: undefined });
      return;
    }
    let timer = 0;
    let stopped = false;
    const look = async (): Promise<void> => {
      const startMs = performance.now();
      // Skip the request while the tab is hidden. `onShown` polls as soon as it is visible again.
      if (!document.hidden) {
        try {
          const data = await ask<T>(path);
          if (!stopped) setState({ data, error: undefined });
        } catch (error) {
          if (!stopped) setState(({ data }) => ({ data, error: messageOf(error) }));
        }
      }
      if (stopped) return;
      timer = setTimeout(() => void look(), Math.max(everyMs, (performance.now() - startMs) / BUSY_SHARE));
    };
    const onShown = (): void => {
      if (document.hidden) return;
      clearTimeout(timer);
      void look();
    };
    void look();
    document.addEventListener('visibilitychange', onShown);
    return () => {
      stopped = true;
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', onShown);
    };
  }, [path, everyMs]);
  return state;
}

export async function change(path: string, body: unknown): Promise<unknown> {
  return await ask(path, { method: 'POST', headers: { [CHANGE_HEADER]: '1' }, body: JSON.stringify(body) });
}
