/**
 * The systemd units and the installation script of a host's bundle. They are strings, because the single executable
 * has no files. A test keeps `etc/systemd` equal to the units.
 */
import { DEFAULT_BACKUP_DIRS, type Host, type Inventory } from './inventory.ts';

type UnitSettings = Pick<Inventory, 'backupDirs'>;

function hardening({ backupDirs = DEFAULT_BACKUP_DIRS }: UnitSettings): string {
  return `NoNewPrivileges=yes
ProtectSystem=strict
# The directories for backups. The dash lets the server start without them.
ReadWritePaths=${backupDirs.map((path) => `-${path}`).join(' ')}
ProtectHome=yes
PrivateTmp=yes

[Install]
WantedBy=multi-user.target
`;
}

export function pdUnit(settings: UnitSettings): string {
  return `# Runs the placement driver (PD). Configuration: /etc/tessera/pd.toml (\`tessera pd --print-sample-config\`).
[Unit]
Description=Tessera placement driver
Documentation=file:/etc/tessera/pd.toml
After=network-online.target
Wants=network-online.target

[Service]
Type=exec
User=tessera
ExecStart=tessera pd --config /etc/tessera/pd.toml --data-dir /var/lib/tessera/pd
StateDirectory=tessera/pd
StateDirectoryMode=0700
LogsDirectory=tessera
LogsDirectoryMode=0750
Restart=on-failure
RestartSec=2
# Exit code 2 means an invalid configuration, which a restart does not correct.
RestartPreventExitStatus=2
TimeoutStopSec=40
LimitNOFILE=65536
${hardening(settings)}`;
}

export function storeUnit(settings: UnitSettings, threads?: Host['threads'], shrinks = false): string {
  return `# Runs a store. Configuration: /etc/tessera/store.toml (\`tessera store --print-sample-config\`).
[Unit]
Description=Tessera store
Documentation=file:/etc/tessera/store.toml
After=network-online.target tessera-pd.service
Wants=network-online.target

[Service]
Type=exec
User=tessera
ExecStart=tessera store --config /etc/tessera/store.toml --data-dir /var/lib/tessera/store${shrinks ? ' --shrink' : ''}${threads === undefined ? '' : ` --threads ${threads}`}
StateDirectory=tessera/store
StateDirectoryMode=0700
LogsDirectory=tessera
LogsDirectoryMode=0750
# A store saves online configuration changes in store.toml.
ReadWritePaths=/etc/tessera
Restart=on-failure
RestartSec=2
# Exit code 2 means an invalid configuration, which a restart does not correct.
RestartPreventExitStatus=2
# Must exceed server.graceful-shutdown-timeout (20 s), during which a store drains requests and flushes memtables.
TimeoutStopSec=40
# Every SST file and every connection needs a file descriptor.
LimitNOFILE=1000000
${hardening(settings)}`;
}

/** TiDB writes backups together with the stores, so it runs as the same user, but without access to their files. */
export function tidbUnit(settings: UnitSettings): string {
  return `# Runs a TiDB server. Configuration: /etc/tidb/tidb.toml.
[Unit]
Description=TiDB server
After=network-online.target tessera-pd.service tessera-store.service
Wants=network-online.target

[Service]
Type=exec
User=tessera
ExecStart=/usr/local/bin/tidb-server -config /etc/tidb/tidb.toml
WorkingDirectory=/var/lib/tidb
StateDirectory=tidb
StateDirectoryMode=0700
LogsDirectory=tidb
LogsDirectoryMode=0750
InaccessiblePaths=-/etc/tessera -/var/lib/tessera
Restart=on-failure
RestartSec=5
LimitNOFILE=1000000
${hardening(settings)}`;
}

/** The checks and functions of both installation scripts. It expects the variable `etc`. */
const PRELUDE = `set -eu
fail() { echo "install.sh: $*" >&2; exit 1; }
bundle=$(dirname "$0")

[ "$(id -u)" = 0 ] || fail "run this script as root"
[ $# -le 1 ] || fail "expected at most one file, but got: $*"
if [ -e $etc/server.key ] && ! cmp -s "$bundle/server.key" $etc/server.key; then
  fail "$etc/server.key belongs to another host or cluster, so nothing was changed"
fi
id tessera >/dev/null 2>&1 || useradd --system --user-group --no-create-home --shell /usr/sbin/nologin tessera
# The services get systemd's PATH, and cannot read home directories.
as_service() { (cd / && runuser -u tessera -- env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin "$@"); }
# put FILE OWNER NAME: a running server never reads a partial file.
put() {
  install -o "$2" -g tessera -m 640 "$bundle/$1" "$etc/.$3.tmp"
  sync "$etc/.$3.tmp"
  mv -fT "$etc/.$3.tmp" "$etc/$3"
}
# put_config FILE OWNER: applies what has changed in the bundle since the last run, and keeps local edits.
put_config() {
  if [ ! -e $etc/$1 ] || cmp -s $etc/$1 $etc/$1.bundle; then put $1 $2 $1
  elif cmp -s "$bundle/$1" $etc/$1.bundle || cmp -s "$bundle/$1" $etc/$1; then :
  elif diff3 -m -E $etc/$1 $etc/$1.bundle "$bundle/$1" >"$bundle/$1.merged" 2>/dev/null; then put $1.merged $2 $1
  else echo "kept the edited $etc/$1: compare it with $1.bundle"
  fi
  rm -f "$bundle/$1.merged"
  put $1 root $1.bundle
}
`;

export const INSTALL_SCRIPT = String.raw`#!/bin/sh
# Installs this bundle on its host and starts the servers. Run it again whenever tessera init has changed the bundle.
# It keeps keys and the edits of configuration files, and it does not restart a running server.
#
#   sudo sh install.sh [tessera-kv-VERSION.tgz]
etc=/etc/tessera
${PRELUDE}
[ $# = 0 ] || (umask 022 && npm install --global "$(realpath "$1")")
program=$(command -v tessera) || fail "tessera is not installed: pass its package to this script"
case $(realpath "$program") in /home/* | /root/*) fail "$program is in a home directory: install it system-wide" ;; esac
as_service "$program" --version >/dev/null || fail "the user tessera cannot run $program: install Node.js system-wide"

# The sticky bit lets a store replace its own configuration file, but no file that root owns.
install -d -o root -g tessera -m 1770 $etc
# A server sends the first token of its file and accepts all. Servers with the old and the new file must accept each other.
accepts() { grep -qxF -e "$(head -n 1 "$2")" "$1"; }
token=$etc/cluster.token
if [ ! -e $token ] || { accepts $token "$bundle/cluster.token" && accepts "$bundle/cluster.token" $token; }; then
  put cluster.token root cluster.token
else
  echo "kept $token: the bundle is outdated, or this host has missed a step of a rotation." \
    "If the other hosts have the token of this bundle, delete the file and run this script again."
fi
for file in server.key ca.pem server.pem initial-users.json; do
  [ ! -e "$bundle/$file" ] || put $file root $file
done
servers=
for server in pd store; do
  if [ -e "$bundle/$server.toml" ]; then
    [ $server = store ] && owner=tessera || owner=root
    put_config $server.toml $owner
    servers="$servers $server"
  elif [ -e /etc/systemd/system/tessera-$server.service ]; then
    echo "this bundle has no $server: if it has left the cluster, run: systemctl disable --now tessera-$server"
  fi
done
# A master key that a rotation has retired is not installed again.
if [ ! -e $etc/master.key ]; then ! grep -qF $etc/master.key $etc/*.toml || put master.key root master.key
elif ! cmp -s "$bundle/master.key" $etc/master.key; then echo "kept $etc/master.key, which differs from the bundle"
fi

units=
for server in $servers; do
  as_service "$program" $server --config $etc/$server.toml --config-check
  sed "s|^ExecStart=tessera|ExecStart=$program|" "$bundle/tessera-$server.service" \
    >/etc/systemd/system/tessera-$server.service
  units="$units tessera-$server"
done
systemctl daemon-reload
systemctl enable --now $units
echo "running:$units"
`;

export const TIDB_INSTALL_SCRIPT = `#!/bin/sh
# Installs this bundle on its host and starts TiDB. Run it again whenever tessera init has changed the bundle.
# It keeps the edits of tidb.toml, and it does not restart a running server.
#
#   sudo sh install.sh [tidb-server]
etc=/etc/tidb
${PRELUDE}
program=/usr/local/bin/tidb-server
[ $# = 0 ] || [ "$1" -ef $program ] || install -m 755 "$1" $program
[ -x $program ] || fail "there is no $program: pass the binary to this script"

install -d -o root -g tessera -m 750 $etc
for file in server.key ca.pem server.pem initialize.sql; do put $file root $file; done
put_config tidb.toml root
as_service $program -config $etc/tidb.toml -config-check
install -m 644 "$bundle/tidb.service" /etc/systemd/system/tidb.service
systemctl daemon-reload
systemctl enable --now tidb
echo "running: tidb"
`;
