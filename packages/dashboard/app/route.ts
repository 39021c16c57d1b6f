/** The current route, such as `#/regions?store=3`. The URL holds all view state, so that a view can be shared. */
import { useEffect, useState } from 'preact/hooks';

export interface Route {
  readonly page: string;
  readonly params: URLSearchParams;
}

function current(): Route {
  const [, page = '', query = ''] = /^#\/([\w-]*)(?:\?(.*))?$/.exec(location.hash) ?? [];
  return { page, params: new URLSearchParams(query) };
}

export function useRoute(): Route {
  const [route, setRoute] = useState(current);
  useEffect(() => {
    const onChange = (): void => setRoute(current());
    addEventListener('hashchange', onChange);
    return () => removeEventListener('hashchange', onChange);
  }, []);
  return route;
}

export type Params = Readonly<Record<string, string | number | undefined>>;

/** Builds a link to a page. Empty and undefined parameters are omitted. */
export function linkTo(page: string, params: Params = {}): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(params)) {
    if (value !== undefined && value !== '') query.set(name, String(value));
  }
  return query.size === 0 ? `#/${page}` : `#/${page}?${query}`;
}

/** Like {@link go}, but adds no history entry. Use it for parameters that change with every keystroke. */
export function adjust({ page, params }: Route, changes: Params): void {
  location.replace(linkTo(page, { ...Object.fromEntries(params), ...changes }));
}

/** Navigates to the current page with changed parameters. */
export function go({ page, params }: Route, changes: Params): void {
  location.hash = linkTo(page, { ...Object.fromEntries(params), ...changes });
}
