/**
 * The systemd units and the installation script of a host's bundle. They are strings, because the single executable
 * has no files. A test keeps `etc/systemd` equal to the units.
 */

const HARDENING = `NoNewPrivileges=yes
ProtectSystem=strict
ProtectHome=yes
PrivateTmp=yes

[Install]
WantedBy=multi-user.target
`;

export const PD_UNIT = `# Runs the placement driver (PD). Configuration: /etc/tessera/pd.toml (\`tessera pd --print-sample-config\`).
[Unit]
Description=Tessera placement driver
Documentation=file:/etc/tessera/pd.toml
After=network-online.target
Wants=network-online.target

[Service]
Type=exec
User=tessera
ExecStart=/usr/local/bin/tessera pd --config /etc/tessera/pd.toml --data-dir /var/lib/tessera/pd
StateDirectory=tessera/pd
StateDirectoryMode=0700
Restart=on-failure
RestartSec=2
# Exit code 2 means an invalid configuration, which a restart does not correct.
RestartPreventExitStatus=2
TimeoutStopSec=40
LimitNOFILE=65536
${HARDENING}`;

export const STORE_UNIT = `# Runs a store. Configuration: /etc/tessera/store.toml (\`tessera store --print-sample-config\`).
[Unit]
Description=Tessera store
Documentation=file:/etc/tessera/store.toml
After=network-online.target tessera-pd.service
Wants=network-online.target

[Service]
Type=exec
User=tessera
ExecStart=/usr/local/bin/tessera store --config /etc/tessera/store.toml --data-dir /var/lib/tessera/store
StateDirectory=tessera/store
StateDirectoryMode=0700
# A store saves online configuration changes in store.toml.
ReadWritePaths=/etc/tessera
# Limit malloc arenas: glibc creates one per thread, and free memory in one cannot be reused by another.
Environment=MALLOC_ARENA_MAX=2
Restart=on-failure
RestartSec=2
# Exit code 2 means an invalid configuration, which a restart does not correct.
RestartPreventExitStatus=2
# Must exceed server.graceful-shutdown-timeout (20 s), during which a store drains requests and flushes memtables.
TimeoutStopSec=40
# Every SST file and every connection needs a file descriptor.
LimitNOFILE=1000000
${HARDENING}`;

export const INSTALL_SCRIPT = String.raw`#!/bin/sh
# Installs this bundle on its host and starts the servers. Run it again to install renewed certificates.
# It never replaces a key or an edited configuration file, and it does not restart a running server.
#
#   sudo sh install.sh [tessera-kv-VERSION.tgz]
set -eu
fail() { echo "install.sh: $*" >&2; exit 1; }
bundle=$(dirname "$0")
etc=/etc/tessera

[ "$(id -u)" = 0 ] || fail "run this script as root"
[ $# -le 1 ] || fail "expected at most one package, but got: $*"
if [ -e $etc/server.key ] && ! cmp -s "$bundle/server.key" $etc/server.key; then
  fail "$etc/server.key belongs to another host or cluster, so nothing was changed"
fi
[ $# = 0 ] || (umask 022 && npm install --global "$(realpath "$1")")
program=$(command -v tessera) || fail "tessera is not installed: pass its package to this script"
id tessera >/dev/null 2>&1 || useradd --system --user-group --no-create-home --shell /usr/sbin/nologin tessera
# The services get systemd's PATH, and cannot read home directories.
as_service() { (cd / && runuser -u tessera -- env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin "$@"); }
case $(realpath "$program") in /home/* | /root/*) fail "$program is in a home directory: install it system-wide" ;; esac
as_service "$program" --version >/dev/null || fail "the user tessera cannot run $program: install Node.js system-wide"

# The sticky bit lets a store replace its own configuration file, but no file that root owns.
install -d -o root -g tessera -m 1770 $etc
# put FILE OWNER NAME: a running server never reads a partial file.
put() {
  install -o "$2" -g tessera -m 640 "$bundle/$1" "$etc/.$3.tmp"
  sync "$etc/.$3.tmp"
  mv -fT "$etc/.$3.tmp" "$etc/$3"
}
for file in server.key master.key cluster.token; do
  if [ ! -e $etc/$file ]; then put $file root $file
  elif ! cmp -s "$bundle/$file" $etc/$file; then echo "kept $etc/$file, which differs from the bundle"
  fi
done
for file in ca.pem server.pem initial-users.json; do
  [ ! -e "$bundle/$file" ] || put $file root $file
done

units=
for server in pd store; do
  file=$server.toml
  [ -e "$bundle/$file" ] || continue
  [ $server = store ] && owner=tessera || owner=root
  if [ ! -e $etc/$file ] || cmp -s $etc/$file $etc/$file.bundle; then put $file $owner $file
  elif ! cmp -s "$bundle/$file" $etc/$file.bundle; then echo "kept the edited $etc/$file: compare it with $file.bundle"
  fi
  put $file root $file.bundle
  as_service "$program" $server --config $etc/$file --config-check
  sed "s|^ExecStart=/usr/local/bin/tessera|ExecStart=$program|" "$bundle/tessera-$server.service" \
    >/etc/systemd/system/tessera-$server.service
  units="$units tessera-$server"
done
systemctl daemon-reload
systemctl enable --now $units
echo "running:$units"
`;
