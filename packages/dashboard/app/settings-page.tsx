/** The settings page: the settings of PD and of the stores that can be changed online. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Setting, StoreSettings } from '../src/api.ts';
import { change, messageOf, useLive } from './live.ts';
import { Choice, State, Table } from './parts.tsx';
import { adjust, go, type Route } from './route.ts';
import { Sources } from './sources.tsx';

const OWNERS = [
  { value: 'pd', text: 'Placement driver' },
  { value: 'stores', text: 'All stores' },
];
const PD_PATH = 'api/settings';
const STORES_PATH = 'api/settings/stores';

export function SettingsPage({ route }: { readonly route: Route }): JSX.Element {
  const isOfStores = route.params.get('of') === 'stores';
  const find = route.params.get('find') ?? '';
  return (
    <>
      <div class="controls">
        <Choice
          label="Component"
          value={isOfStores ? 'stores' : 'pd'}
          options={OWNERS}
          onChange={(value) => go(route, { of: value })}
        />
        <span class="field">
          <label for="settings-find">Find</label>
          <input
            id="settings-find"
            type="search"
            value={find}
            onInput={(event) => adjust(route, { find: event.currentTarget.value })}
          />
        </span>
      </div>
      {isOfStores ? <OfStores find={find} /> : <OfPd find={find} />}
    </>
  );
}

function OfPd({ find }: { readonly find: string }): JSX.Element {
  const live = useLive<readonly Setting[]>(PD_PATH);
  return live.data === undefined ? <State live={live} /> : <Settings settings={live.data} find={find} path={PD_PATH} />;
}

function OfStores({ find }: { readonly find: string }): JSX.Element {
  const live = useLive<StoreSettings>(STORES_PATH);
  const { data } = live;
  if (data === undefined) return <State live={live} />;
  return (
    <>
      <Sources sources={data.sources} what="settings" />
      <Settings settings={data.settings} find={find} path={STORES_PATH} />
    </>
  );
}

interface SettingsProps {
  readonly settings: readonly Setting[];
  readonly find: string;
  /** The API path to which changes are posted. */
  readonly path: string;
}

function Settings({ settings, find, path }: SettingsProps): JSX.Element {
  const shown = settings.filter(({ key, about }) => `${key} ${about}`.toLowerCase().includes(find.toLowerCase()));
  if (shown.length === 0) return <p class="note">No settings match.</p>;
  return (
    <Table label="Settings" heads={['Setting', 'Description', 'Value', 'Default']} isStacked>
      {shown.map((setting) => (
        <Row key={setting.key} setting={setting} path={path} />
      ))}
    </Table>
  );
}

function Row({ setting, path }: { readonly setting: Setting; readonly path: string }): JSX.Element {
  const { key, about, value, initial, kind, choices, others = [] } = setting;
  const [edited, setText] = useState<string>();
  const [saved, setSaved] = useState<string>();
  const [said, setSaid] = useState('');
  const text = edited ?? value;
  const options = kind === 'flag' ? ['true', 'false'] : choices;
  const save = async (event: Event): Promise<void> => {
    event.preventDefault();
    try {
      const { warnings } = (await change(path, { [key]: text })) as { warnings?: readonly string[] };
      setSaved(text);
      setSaid(warnings === undefined ? 'Saved.' : `Changed, with warnings: ${warnings.join('; ')}.`);
    } catch (error) {
      setSaid(messageOf(error));
    }
  };
  return (
    <tr>
      <th scope="row">
        <code>{key}</code>
      </th>
      <td>{about}</td>
      <td>
        <form class="setting" onSubmit={(event) => void save(event)}>
          {options === undefined ? (
            <input aria-label={key} value={text} onInput={(event) => setText(event.currentTarget.value)} />
          ) : (
            <select aria-label={key} value={text} onChange={(event) => setText(event.currentTarget.value)}>
              {options.map((option) => (
                <option key={option}>{option}</option>
              ))}
            </select>
          )}
          {text === value || text === saved ? null : <button type="submit">Save</button>}
          <span role="status">{said}</span>
          {others.map((other) => (
            <small key={other.storeId}>
              store {other.storeId}: {other.value}
            </small>
          ))}
        </form>
      </td>
      <td>
        <small class="short">{initial === value ? 'yes' : `no: ${initial}`}</small>
      </td>
    </tr>
  );
}
