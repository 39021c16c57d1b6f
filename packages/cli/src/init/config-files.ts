/** The configuration files that `tessera init` derives from the inventory. */
import { createHash } from 'node:crypto';
import { isIP } from 'node:net';
import { labelOf } from '../common/options.ts';
import { addressOf, type Host, type Inventory, memberName, pdUrls, TIDB_USER } from './inventory.ts';

const ETC = '/etc/tessera';
const TIDB_ETC = '/etc/tidb';

type Settings = Readonly<Record<string, string | number | boolean | readonly string[] | undefined>>;

/** The values are ASCII, for which JSON and TOML have the same syntax. The section '' has the top-level keys. */
function toml(comment: string, sections: Readonly<Record<string, Settings>>): string {
  const blocks = Object.entries(sections).flatMap(([name, settings]) => {
    const lines = Object.entries(settings)
      .filter(([, value]) => value !== undefined)
      .map(([key, value]) => `${key.includes('.') ? `"${key}"` : key} = ${valueText(value)}\n`);
    return lines.length === 0 ? [] : `${name === '' ? '' : `[${name}]\n`}${lines.join('')}`;
  });
  return [`# ${comment}\n`, ...blocks].join('\n');
}

function valueText(value: unknown): string {
  return Array.isArray(value) ? `[${value.map(valueText).join(', ')}]` : JSON.stringify(value);
}

/** A host's name may resolve to an address that the host does not have, as behind NAT, so servers listen on all. */
function listenHost(name: string): string {
  const isLoopback = /^(127\.[\d.]+|::1|localhost)$/.test(name);
  return isLoopback ? name : isIP(name) === 6 ? '::' : '0.0.0.0';
}

function listenAddress({ name }: Host, port: number): string {
  return addressOf(listenHost(name), port);
}

function security(own: Settings): Readonly<Record<string, Settings>> {
  return {
    security: {
      ...own,
      'cert-path': `${ETC}/server.pem`,
      'key-path': `${ETC}/server.key`,
      users: true,
      'cluster-token-path': `${ETC}/cluster.token`,
    },
    'security.encryption': { 'data-encryption-method': 'aes256-ctr' },
    'security.encryption.master-key': { type: 'file', path: `${ETC}/master.key` },
  };
}

export function pdConfig(inventory: Inventory, host: Host): string {
  const founders = inventory.founders.map((name) => `${memberName(name)}=https://${addressOf(name, 2380)}`);
  const others = pdUrls({ hosts: inventory.hosts.filter(({ name }) => name !== host.name) });
  const isFounder = host.pd === 'founder';
  const hasLabel = (label: string): boolean => inventory.hosts.some(({ labels }) => label in labels);
  const domains = ['region', 'zone', 'rack'].filter(hasLabel);
  return toml('Written by tessera init. All keys: tessera pd --print-sample-config', {
    '': {
      name: memberName(host.name),
      'data-dir': '/var/lib/tessera/pd',
      'client-urls': `https://${listenAddress(host, 2379)}`,
      'advertise-client-urls': `https://${addressOf(host.name, 2379)}`,
      'peer-urls': `https://${listenAddress(host, 2380)}`,
      'advertise-peer-urls': `https://${addressOf(host.name, 2380)}`,
      'initial-cluster': isFounder ? founders.join(',') : undefined,
      join: isFounder || others.length === 0 ? undefined : others.join(','),
    },
    replication: {
      'location-labels': domains.length === 0 ? undefined : [...domains, 'host'],
      // Otherwise PD would rebuild the replicas of a lost host next to the remaining ones.
      'isolation-level': inventory.hosts.some(({ threads = 1 }) => threads !== 1) ? 'host' : undefined,
    },
    gc: { enable: true },
    ...security({
      'initial-users-path': isFounder ? `${ETC}/initial-users.json` : undefined,
      'cacert-path': `${ETC}/ca.pem`,
    }),
  });
}

export function storeConfig(inventory: Inventory, host: Host): string {
  return toml('Written by tessera init. All keys: tessera store --print-sample-config', {
    server: {
      addr: listenAddress(host, 20160),
      'advertise-addr': addressOf(host.name, 20160),
      'status-addr': listenAddress(host, 20180),
      'advertise-status-addr': addressOf(host.name, 20180),
    },
    'server.labels': { host: labelOf(host.name), ...host.labels },
    storage: {
      'data-dir': '/var/lib/tessera/store',
      ...(inventory.apiVersion === 2 && { 'api-version': 2, 'enable-ttl': true }),
    },
    pd: { endpoints: pdUrls(inventory) },
    ...security({ 'ca-path': `${ETC}/ca.pem` }),
  });
}

export function tidbConfig(inventory: Inventory, name: string): string {
  return toml('Written by tessera init. The keys are those of tidb-server.', {
    '': {
      store: 'tikv',
      path: pdUrls(inventory).join(',').replaceAll('https://', ''),
      host: listenHost(name),
      'advertise-address': name,
      port: 4000,
      socket: '',
      'temp-dir': '/var/lib/tidb/temp',
      'tmp-storage-path': '/var/lib/tidb/spill',
      'initialize-sql-file': `${TIDB_ETC}/initialize.sql`,
    },
    status: { 'status-host': listenHost(name), 'status-port': 10080 },
    log: { 'slow-query-file': '/var/log/tidb/slow.log' },
    security: {
      'secure-bootstrap': true,
      'ssl-cert': `${TIDB_ETC}/server.pem`,
      'ssl-key': `${TIDB_ETC}/server.key`,
      'cluster-ssl-ca': `${TIDB_ETC}/ca.pem`,
      'cluster-ssl-cert': `${TIDB_ETC}/server.pem`,
      'cluster-ssl-key': `${TIDB_ETC}/server.key`,
      // TiDB's status port can read all data, and has no other access control.
      'cluster-verify-cn': [TIDB_USER, 'admin'],
    },
  });
}

/** A secure bootstrap creates a root user who cannot log in over TCP, so root never has an empty password. */
export function tidbInitialSql(password: string): string {
  const hash = createHash('sha1').update(createHash('sha1').update(password).digest()).digest('hex').toUpperCase();
  return `-- Written by tessera init. TiDB runs these statements once, at the first start in a new cluster.
ALTER USER 'root'@'localhost' IDENTIFIED WITH mysql_native_password AS '*${hash}' REQUIRE SSL;
RENAME USER 'root'@'localhost' TO 'root'@'%';
-- TiDB rejects SET GLOBAL for this variable in a session without TLS.
UPDATE mysql.global_variables SET variable_value = 'ON' WHERE variable_name = 'require_secure_transport';
`;
}

/** MySQL's client verifies the server whenever it has `--ssl-ca`. MariaDB's needs an option, which MySQL's would reject. */
export function mysqlOptions(password: string): string {
  return `# Written by tessera init. Pass it to mysql with --defaults-extra-file.
[client]
user=root
password=${password}
port=4000

[client-mariadb]
ssl-verify-server-cert
`;
}

export function profile(inventory: Inventory, keyspace: string | undefined): string {
  return toml('A connection profile. Pass it with --profile, or name it in TESSERA_PROFILE.', {
    '': {
      pd: pdUrls(inventory),
      'ca-path': 'ca.pem',
      'cert-path': 'client.pem',
      'key-path': 'client.key',
      'token-file': 'client.token',
      'api-version': inventory.apiVersion,
      keyspace,
    },
  });
}

export function prometheusConfig(inventory: Inventory, hasAlerts: boolean): string {
  const credentials = (indent: number): string =>
    [
      'tls_config: { ca_file: ca.pem, cert_file: client.pem, key_file: client.key }',
      'authorization: { type: Bearer, credentials_file: client.token }',
    ]
      .map((line) => `${' '.repeat(indent)}${line}\n`)
      .join('');
  const urls = pdUrls(inventory);
  return `# Written by tessera init. Paths are relative to this file. Run: prometheus --config.file=prometheus.yml
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [${hasAlerts ? 'alerts.yml' : ''}]

scrape_configs:
  # Every PD member lists all stores, and Prometheus scrapes each store once.
  - job_name: tikv
    scheme: https
${credentials(4)}    http_sd_configs:
${urls.map((url) => `      - url: "${url}/prometheus/targets"\n        refresh_interval: 30s\n${credentials(8)}`).join('')}\
  - job_name: pd
    scheme: https
${credentials(4)}    static_configs:
      - targets: ${valueText(urls.map((url) => url.replace('https://', '')))}
`;
}
