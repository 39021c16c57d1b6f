/** The console's layout: the navigation and the current page. */

import { type ComponentType, type JSX, render } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { Outcomes } from './actions.tsx';
import { EntriesPage } from './entries-page.tsx';
import { EventsPage } from './events-page.tsx';
import { HeatPage } from './heat-page.tsx';
import { KeysPage } from './keys-page.tsx';
import { LocksPage } from './locks-page.tsx';
import { Login, Logout, useRefusal } from './login.tsx';
import { MovesPage } from './moves-page.tsx';
import { OverviewPage } from './overview-page.tsx';
import { ProfilesPage } from './profiles-page.tsx';
import { QueuesPage } from './queues-page.tsx';
import { RegionsPage } from './regions-page.tsx';
import { linkTo, type Route, useRoute } from './route.ts';
import { SettingsPage } from './settings-page.tsx';
import { SlowPage } from './slow-page.tsx';
import { TablesPage } from './tables-page.tsx';
import './styles.css';

interface Page {
  readonly name: string;
  readonly title: string;
  readonly Content: ComponentType<{ readonly route: Route }>;
}

const PAGES: readonly [Page, ...Page[]] = [
  { name: '', title: 'Overview', Content: OverviewPage },
  { name: 'events', title: 'Events', Content: EventsPage },
  { name: 'heat', title: 'Heat map', Content: HeatPage },
  { name: 'regions', title: 'Regions', Content: RegionsPage },
  { name: 'moves', title: 'Operators', Content: MovesPage },
  { name: 'entries', title: 'Entries', Content: EntriesPage },
  { name: 'tables', title: 'Tables', Content: TablesPage },
  { name: 'queues', title: 'Queues', Content: QueuesPage },
  { name: 'keys', title: 'Keys', Content: KeysPage },
  { name: 'locks', title: 'Locks', Content: LocksPage },
  { name: 'slow', title: 'Slow requests', Content: SlowPage },
  { name: 'profiles', title: 'Flame graphs', Content: ProfilesPage },
  { name: 'settings', title: 'Settings', Content: SettingsPage },
];

function Console(): JSX.Element {
  const route = useRoute();
  const { name, title, Content } = PAGES.find((page) => page.name === route.page) ?? PAGES[0];
  const [refusal, setRefusal] = useRefusal();
  const heading = useRef<HTMLHeadingElement>(null);
  const link = useRef<HTMLAnchorElement>(null);
  const isFirst = useRef(true);
  useEffect(() => {
    document.title = `${title} – Tessera console`;
    // Move the focus to the heading, so that screen readers start at the new page.
    if (!isFirst.current) heading.current?.focus();
    isFirst.current = false;
    // On a phone, the navigation bar does not show all links at once.
    link.current?.scrollIntoView({ block: 'nearest', inline: 'center' });
  }, [title]);
  return (
    <>
      <button type="button" class="skip" onClick={() => heading.current?.focus()}>
        Skip to content
      </button>
      <header>
        <a class="brand" href={linkTo('')}>
          <img src="icon.svg" alt="" width="20" height="20" /> Tessera
        </a>
        <nav aria-label="Pages">
          {PAGES.map((page) => (
            <a
              key={page.name}
              href={linkTo(page.name)}
              {...(page.name === name ? { 'aria-current': 'page', ref: link } : {})}
            >
              {page.title}
            </a>
          ))}
        </nav>
        <Logout />
      </header>
      <main>
        <h1 ref={heading} tabIndex={-1}>
          {title}
        </h1>
        {refusal === undefined ? (
          <Content key={name} route={route} />
        ) : (
          <Login why={refusal} onDone={() => setRefusal(undefined)} />
        )}
        <Outcomes />
      </main>
    </>
  );
}

const root = document.getElementById('app');
if (root !== null) render(<Console />, root);
