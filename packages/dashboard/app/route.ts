/** The current route, such as `#/regions?store=3`. The URL holds all view state, so that a view can be shared. */
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';

export interface Route {
  readonly page: string;
  readonly params: URLSearchParams;
}

function current(): Route {
  const [, page = '', query = ''] = /^#\/([\w-]*)(?:\?(.*))?$/.exec(location.hash) ?? [];
  return { page, params: new URLSearchParams(query) };
}

/** The parameters that identify the value with unsaved changes, if there is one. */
let unsaved: readonly string[] | undefined;

function dropsChanges(from: Route, to: Route): boolean {
  if (unsaved === undefined) return false;
  return from.page !== to.page || unsaved.some((name) => from.params.get(name) !== to.params.get(name));
}

export function useRoute(): Route {
  const [route, setRoute] = useState(current);
  useEffect(() => {
    let shown = route;
    const onChange = (): void => {
      // This event cannot be cancelled, so the URL is restored. Rendering again resets the selector that was changed.
      if (dropsChanges(shown, current()) && !confirm('Discard your unsaved changes?')) {
        history.pushState(null, '', linkFrom(shown, {}));
      }
      shown = current();
      setRoute(shown);
    };
    addEventListener('hashchange', onChange);
    return () => removeEventListener('hashchange', onChange);
  }, []);
  return route;
}

/** While `isUnsaved`, the user must confirm a reload, another page, or a change of one of the parameters in `identity`. */
export function useUnsavedGuard(isUnsaved: boolean, identity: readonly string[]): void {
  useLayoutEffect(() => {
    if (!isUnsaved) return;
    const onUnload = (event: Event): void => event.preventDefault();
    unsaved = identity;
    addEventListener('beforeunload', onUnload);
    return () => {
      unsaved = undefined;
      removeEventListener('beforeunload', onUnload);
    };
  }, [isUnsaved, identity]);
}

export type Params = Readonly<Record<string, string | number | undefined>>;

/** Builds the query of a link or request. Empty and undefined parameters are omitted. */
export function queryOf(params: Params): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(params)) {
    if (value !== undefined && value !== '') query.set(name, String(value));
  }
  return query.toString();
}

export function linkTo(page: string, params: Params = {}): string {
  const query = queryOf(params);
  return query === '' ? `#/${page}` : `#/${page}?${query}`;
}

/** Builds a link to the current page with changed parameters. */
export function linkFrom({ page, params }: Route, changes: Params): string {
  return linkTo(page, { ...Object.fromEntries(params), ...changes });
}

/** Like {@link go}, but adds no history entry. Use it for parameters that change with every keystroke. */
export function adjust(route: Route, changes: Params): void {
  history.replaceState(null, '', linkFrom(route, changes));
  // The browser's own event would come later, and reset an input to the text before the next keystroke.
  dispatchEvent(new Event('hashchange'));
}

/** Navigates to the current page with changed parameters. */
export function go(route: Route, changes: Params): void {
  location.hash = linkFrom(route, changes);
}

/** Writes the selections that a page made from its data into the URL, so that they stay when the data changes. */
export function useDefaults(route: Route, defaults: Params): void {
  useEffect(() => {
    const missing = Object.entries(defaults).filter(([name, value]) => value && !route.params.has(name));
    // The user may have navigated since this render.
    const isCurrent = linkFrom(current(), {}) === linkFrom(route, {});
    if (missing.length > 0 && isCurrent) adjust(route, Object.fromEntries(missing));
  });
}
