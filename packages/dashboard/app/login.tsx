/**
 * Authentication for clusters with users. The token is kept in the tab's session storage. It never appears in a URL or
 * a cookie, and it is discarded when the tab is closed.
 */
import type { JSX } from 'preact';
import { useEffect, useId, useState } from 'preact/hooks';

const PLACE = 'token';
/** Called with the reason when the session ends. */
let onRefused: (why: string) => void = () => undefined;

const IS_EXPOSED = location.protocol === 'http:' && !/^(localhost|127\.[\d.]+|\[::1\])$/.test(location.hostname);

export function authorization(): Record<string, string> {
  const token = sessionStorage.getItem(PLACE);
  return token === null ? {} : { authorization: `Bearer ${token}` };
}

/** Discards the token and shows the login form with the given reason. */
export function refused(why: string): void {
  sessionStorage.removeItem(PLACE);
  onRefused(why);
}

/** Returns the reason why a login is required, or undefined if none is. */
export function useRefusal(): [string | undefined, (why: string | undefined) => void] {
  const [why, setWhy] = useState<string>();
  useEffect(() => {
    onRefused = setWhy;
  }, []);
  return [why, setWhy];
}

export function Login(props: { readonly why: string; readonly onDone: () => void }): JSX.Element {
  const id = useId();
  const [token, setToken] = useState('');
  const [maySend, setMaySend] = useState(!IS_EXPOSED);
  const submit = (event: Event): void => {
    event.preventDefault();
    sessionStorage.setItem(PLACE, token.trim());
    props.onDone();
  };
  return (
    <form class="login" onSubmit={submit}>
      <p role="alert">{props.why}</p>
      <label for={id}>Token</label>
      <input
        id={id}
        type="password"
        autocomplete="off"
        value={token}
        onInput={(event) => setToken(event.currentTarget.value)}
      />
      {IS_EXPOSED && (
        <label>
          <input type="checkbox" checked={maySend} onInput={(event) => setMaySend(event.currentTarget.checked)} /> Send
          the token over the network without TLS
        </label>
      )}
      <button type="submit" disabled={token.trim() === '' || !maySend}>
        Log in
      </button>
      <p class="note">
        An administrator can create a token with <code>tessera ctl user add</code>. Closing this tab logs you out.
      </p>
    </form>
  );
}

export function Logout(): JSX.Element | null {
  if (sessionStorage.getItem(PLACE) === null) return null;
  return (
    <button type="button" class="logout" onClick={() => refused('You are logged out.')}>
      Log out
    </button>
  );
}
