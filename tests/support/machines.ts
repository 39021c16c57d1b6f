/**
 * Machines for tests of deployment instructions. Each is a set of Linux namespaces with its own address, processes,

 * `/etc`, `/var/lib`, `/var/log` and `/usr/local`, on a private network. They share `/mnt`, like a network file system.
 * Nothing that runs in them changes the real machine.
 *
 * Scripts stand in for ssh, scp, sudo, npm and systemctl. The last one starts a unit's command with its user,
 * environment and directories, and restricts the file system as `ProtectSystem=strict`, `PrivateTmp` and
 * `InaccessiblePaths` do.
 */

import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SHORT_RUN_FLAGS } from './process.ts';

/** The directory of an installed `tessera-kv` can replace the checkout, to test a packed build. */
const PACKAGE = process.env['TESSERA_TEST_PACKAGE'];
const SOURCE = join(PACKAGE ?? import.meta.dirname, '../..');
const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const WORKSTATION = '10.0.0.100';

/** The servers get at most two cores, so that `--threads auto` starts one store wherever the tests run. */
function twoCores(): string {
  const status = process.platform === 'linux' ? readFileSync('/proc/self/status', 'utf8') : '';
  const [, first = '0', separator, next] = /^Cpus_allowed_list:\s*(\d+)(?:([-,])(\d+))?/m.exec(status) ?? [];
  return separator === undefined ? first : `${first},${separator === ',' ? next : Number(first) + 1}`;
}

const STAND_INS: Readonly<Record<string, string>> = {
  sudo: 'exec "$@"',
  ssh: `host=$1; shift
exec nsenter -t "$(cat "$MACHINES/$host/pid")" -n -m -p sh -c "cd $MACHINES/$host/home && $*"`,
  scp: `for target; do :; done
while [ $# -gt 1 ]; do [ "$1" = -r ] || cp -r "$1" "$MACHINES/\${target%:}/home/" || exit; shift; done`,
  npm: `[ "$1" != root ] || exec echo /usr/local/lib/node_modules
[ "$1 $2" = "install --global" ] && [ -f "$3" ] || exit 1
mkdir -p /usr/local/lib/node_modules
ln -sfT /usr/local/source${PACKAGE === undefined ? '' : '/node_modules/tessera-kv'} /usr/local/lib/node_modules/tessera-kv
main=/usr/local/lib/node_modules/tessera-kv/${PACKAGE === undefined ? 'packages/cli/' : ''}bin/tessera.js
printf '#!/bin/sh\\nNODE_COMPILE_CACHE=/usr/local/cache exec node ${SHORT_RUN_FLAGS.join(' ')} %s "$@"\\n' $main >/usr/local/bin/tessera
chmod 755 /usr/local/bin/tessera`,
  systemctl: `verb=$1; shift
[ "$verb" != daemon-reload ] || exit 0
[ "$1" != --now ] || { verb="$verb --now"; shift; }
value() { sed -n "s/^$1=//p" "/etc/systemd/system/$unit.service"; }
paths() { for path in $(value $1); do [ ! -e "\${path#-}" ] || printf '%s ' "\${path#-}"; done; }
runs() { grep -qs '^State:.[^Z]' "/proc/$(cat "/var/lib/$unit.pid" 2>/dev/null || echo 0)/status"; }
stop() { ! runs || kill "$(cat "/var/lib/$unit.pid")"; while runs; do sleep 0.1; done; }
start() {
  ! runs || return 0
  state=/var/lib/$(value StateDirectory) logs=/var/log/$(value LogsDirectory)
  install -d -m 755 "$(dirname "$state")" && install -d -o "$(value User)" -m "$(value StateDirectoryMode)" "$state" &&
    install -d -o "$(value User)" -m "$(value LogsDirectoryMode)" "$logs" || exit
  setsid unshare -m sh -ec "
    for path in $state $logs; do mount --bind \\$path \\$path; done
    for path in / /etc /var/lib /var/log /usr/local /mnt; do mount -o remount,bind,ro \\$path; done
    for path in $(paths ReadWritePaths); do mount --bind \\$path \\$path; mount -o remount,bind,rw \\$path; done
    for path in $(paths InaccessiblePaths); do mount -t tmpfs -o ro,mode=0 tmpfs \\$path; done
    cd /$(value WorkingDirectory)
    mount -t tmpfs tmpfs /tmp
    exec taskset -c ${twoCores()} setpriv --reuid $(value User) --regid $(value User) --init-groups --no-new-privs \\
      env -i PATH=${PATH} $(value Environment) $(value ExecStart)" </dev/null >>"/var/lib/$unit.log" 2>&1 &
  echo $! >"/var/lib/$unit.pid"
}
for unit; do
  case $verb in
    "enable --now" | start) start ;;
    "disable --now" | stop) stop ;;
    restart) stop; start ;;
    *) exit 1 ;;
  esac
done`,
};

const BOOT = `set -e
own=$MACHINES/$1
# Node.js may be installed at the path that is replaced below.
touch "$own/node" && mount --bind -o ro "$3" "$own/node"
for path in /etc /usr/local; do
  mkdir -p "$own/upper$path" "$own/work$path"
  mount -t overlay overlay -o "lowerdir=$path,upperdir=$own/upper$path,workdir=$own/work$path" $path
done
mkdir -p "$own/var" "$own/log" "$MACHINES/shared" /usr/local/source /etc/systemd/system
mount --bind -o ro "$2" /usr/local/source
rm -f /usr/local/bin/node /usr/local/bin/tessera && touch /usr/local/bin/node && mount --bind -o ro "$own/node" /usr/local/bin/node
mount --bind "$own/var" /var/lib
mount --bind "$own/log" /var/log
mount --bind "$MACHINES/shared" /mnt
# Without a compile cache, every command of the service user would take seconds to load the sources.
mkdir -p -m 1777 "$MACHINES/cache" /usr/local/cache
mount --bind "$MACHINES/cache" /usr/local/cache
cp --remove-destination "$MACHINES"/bin/* /usr/local/bin/
ip link set lo up
echo up
read -r _ || :`;

/** Returns why machines cannot be created here, or false. */
export function machinesUnavailable(): string | false {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'needs root on Linux';
  if ([SOURCE, process.execPath].some((path) => (statSync(path).mode & 0o005) !== 0o005)) {
    return 'needs a checkout and a Node.js that every user can read';
  }
  const directory = mkdtempSync(join(tmpdir(), 'tessera-machines-'));
  const probe = `which nsenter taskset setpriv runuser useradd curl openssl; cat /proc/1/task/1/children
    ip link add name lan type bridge; ip link add name port type veth peer name eth0
    mkdir upper work; mount -t overlay overlay -o lowerdir=/etc,upperdir=$PWD/upper,workdir=$PWD/work /etc`;
  const args = ['-n', '-m', '-p', '--fork', '--mount-proc', 'sh', '-ec', probe];
  const { status } = spawnSync('unshare', args, { cwd: directory, env: { PATH } });
  rmSync(directory, { recursive: true, force: true });
  return status !== 0 && 'needs namespaces, bridges, overlayfs, util-linux, useradd, curl and openssl';
}

export { eventually } from './eventually.ts';

export class Machines implements AsyncDisposable {
  readonly #root = mkdtempSync(join(tmpdir(), 'tessera-machines-'));
  readonly #env = { PATH, MACHINES: this.#root };
  readonly #running = new Map<string, ChildProcess>();

  /** Starts a workstation, whose directory has a package file, and a machine for each address in 10.0.0.0/24. */
  static async start(addresses: readonly string[]): Promise<Machines> {
    const machines = new Machines();
    mkdirSync(join(machines.#root, 'bin'));
    for (const [name, script] of Object.entries(STAND_INS)) {
      writeFileSync(join(machines.#root, 'bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    }
    try {
      await machines.#boot(WORKSTATION, false);
      await machines.run(`touch tessera-kv-0.0.0.tgz
        ip link add name lan type bridge; ip address add ${WORKSTATION}/24 dev lan; ip link set lan up`);
      for (const [at, address] of addresses.entries()) {
        await machines.run(`ip link add name port${at} type veth peer name eth0 netns ${await machines.#boot(address, true)}
          ip link set port${at} master lan up
          ssh ${address} 'ip address add ${address}/24 dev eth0 && ip link set eth0 up'`);
      }
    } catch (error) {
      await machines[Symbol.asyncDispose]();
      throw error;
    }
    return machines;
  }

  /** Returns the ID of the machine's first process, which exits when its standard input closes. */
  async #boot(address: string, hasOwnProcesses: boolean): Promise<number> {
    mkdirSync(join(this.#root, address, 'home'), { recursive: true });
    const namespaces = ['-n', '-m', ...(hasOwnProcesses ? ['-p', '--fork', '--mount-proc'] : [])];
    const args = [...namespaces, 'sh', '-c', BOOT, 'boot', address, SOURCE, process.execPath];
    const child = spawn('unshare', args, { env: this.#env, stdio: ['pipe', 'pipe', 'inherit'] });
    this.#running.set(address, child);
    await Promise.race([once(child.stdout, 'data'), once(child, 'exit')]);
    if (child.exitCode !== null) throw new Error(`the machine ${address} did not start`);
    const pid = Number(
      hasOwnProcesses ? readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8') : child.pid,
    );
    writeFileSync(join(this.#root, address, 'pid'), String(pid));
    return pid;
  }

  /** Runs a shell script on a machine, and returns its output. It rejects at the first command that fails. */
  run(script: string, address = WORKSTATION, timeoutMs = 300_000): Promise<string> {
    const pid = readFileSync(join(this.#root, address, 'pid'), 'utf8');
    const namespaces = ['-t', pid, '-n', '-m', ...(address === WORKSTATION ? [] : ['-p'])];
    const args = [...namespaces, 'sh', '-ec', `cd ${join(this.#root, address, 'home')}\n${script}`];
    return new Promise((resolve, reject) => {
      execFile('nsenter', args, { env: this.#env, timeout: timeoutMs, maxBuffer: 2 ** 26 }, (error, out, err) => {
        if (error === null) resolve(out);
        else reject(new Error(`${script}\n${out}${err}\n${this.#logs()}`));
      });
    });
  }

  #logs(): string {
    const tails = [...this.#running.keys()].flatMap((address) => {
      const folder = join(this.#root, address, 'var');
      const logs = readdirSync(folder).filter((name) => name.endsWith('.log'));
      return logs.map((name) => `--- ${address} ${name}\n${readFileSync(join(folder, name), 'utf8').slice(-600)}`);
    });
    return tails.join('\n');
  }

  /** The kernel kills all processes of a machine when its first one exits. */
  async [Symbol.asyncDispose](): Promise<void> {
    const alive = [...this.#running.values()].filter(({ exitCode }) => exitCode === null);
    for (const child of alive) child.stdin?.end();
    await Promise.all(alive.map((child) => once(child, 'exit')));
    rmSync(this.#root, { recursive: true, force: true });
  }
}
