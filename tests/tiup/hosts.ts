/**
 * Machines on which the real TiUP can deploy, and a mirror that stands for the official one. TiUP runs on the workstation
 * with `--ssh system`. Scripts stand in for ssh, scp, systemctl and systemd-run, in the forms that TiUP and the guide use.
 */
import { execFileSync } from 'node:child_process';
import { Machines } from '../support/machines.ts';

const HOSTS = ['10.0.0.1', '10.0.0.2', '10.0.0.3', '10.0.0.4'] as const;
/** The version that the guide deploys, and the one to which it upgrades. Both have the same programs. */
export const VERSIONS = ['v8.5.5', 'v8.5.6'] as const;
/** A file in the package of Tessera's store that stands in for TiKV's package. */
export const STAND_IN = 'stands-in-for-tikv';

const SKIP_OPTIONS = 'while :; do case $1 in -o | -i) shift 2 ;; -r | -C) shift ;; *) break ;; esac; done';

const ON_WORKSTATION = {
  ssh: `${SKIP_OPTIONS}
user=\${1%@*} host=\${1#*@}; shift
command=$*
[[ $command != *'/usr/bin/sudo -H '* ]] || user=root command=\${command//'/usr/bin/sudo -H '/}
exec nsenter -t "$(cat "$MACHINES/$host/pid")" -n -m -p \\
  env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin AWS_EC2_METADATA_DISABLED=true runuser -u $user -- bash -c "cd; $command"`,
  scp: `${SKIP_OPTIONS}
exec ssh "\${2%%:*}" "cat >\${2#*:}" <"$1"`,
  tiup: `[ "$1" != cluster ] || set -- "$@" --yes --ssh system --wait-timeout 600
exec "$TIUP_BIN" "$@"`,
};

const ON_HOSTS = {
  // As TiUP's units specify, a server that exits is started again after 15 s.
  systemctl: `verb=$1; shift
[ "$1" != -s ] || { signal=$2; shift 2; }
unit=\${1%.service}; state=/var/lib/$unit
value() { sed -n "s/^$1=//p" "/etc/systemd/system/$unit.service"; }
runs() { grep -qs '^State:.[^Z]' "/proc/$(cat $state.$1 2>/dev/null || echo 0)/status"; }
start() {
  ! runs supervisor || return 0
  user=$(value User)
  setsid bash -c "while :; do
    setsid setpriv --reuid $user --regid $user --init-groups env HOME=/nonexistent TMPDIR=/var/lib/tmp $(value ExecStart) &
    echo \\$! >$state.pid; wait; sleep 15
  done" </dev/null >>$state.log 2>&1 &
  echo $! >$state.supervisor
}
stop() {
  ! runs supervisor || kill -- -$(cat $state.supervisor)
  ! runs pid || kill -- -$(cat $state.pid)
  while runs pid; do sleep 0.1; done
}
case $verb in
  daemon-reload | enable | disable) ;;
  start) start ;;
  stop) stop ;;
  restart) stop; sleep 0.1; start ;;
  reload) kill -HUP $(cat $state.pid) ;;
  kill) kill -$signal $(cat $state.pid) ;;
  is-active | status) runs pid && state=active || state=inactive; [ $verb = status ] && echo "Active: $state" || echo $state ;;
  *) exit 1 ;;
esac`,
  'systemd-run': `printf 'User=%s\\nExecStart=%s\\n' "$4" "\${*:5}" >/etc/systemd/system/$2.service
exec systemctl start $2`,
};

function installing(scripts: Readonly<Record<string, string>>): string {
  const each = ([name, text]: [string, string]): string =>
    `cat >/usr/local/bin/${name} <<'END'\n#!/bin/bash\n${text}\nEND\nchmod 755 /usr/local/bin/${name}`;
  return Object.entries(scripts).map(each).join('\n');
}

/** The paths of the programs and files that the test does not provide. */
export interface Inputs {
  readonly tiup: string;
  readonly tiupCluster: string;
  readonly tidb: string;
  readonly pd: string;
  /** Without it, Tessera's store is published as `tikv`. */
  readonly tikv: string | undefined;
  readonly prometheus: string;
  readonly promtool: string;
  readonly rules: readonly string[];
  /** The directory with the output of `npm run build:tiup`. */
  readonly packages: string;
}

export class Hosts implements AsyncDisposable {
  readonly #machines: Machines;
  readonly #inputs: Inputs;

  private constructor(machines: Machines, inputs: Inputs) {
    this.#machines = machines;
    this.#inputs = inputs;
  }

  /** This process must have a network namespace of its own, which is connected to the machines. */
  static async start(inputs: Inputs): Promise<Hosts> {
    await using starting = new AsyncDisposableStack();
    const machines = starting.use(await Machines.start(HOSTS));
    await machines.run(`ip link add name tester type veth peer name eth0 netns ${process.pid}
      ip link set tester master lan up`);
    execFileSync('sh', ['-ec', 'ip address add 10.0.0.99/24 dev eth0; ip link set eth0 up']);
    const homes = `mount -t tmpfs tmpfs /home; mkdir -p /etc/sudoers.d; sed -i '1s|:/root:|:/home:|' /etc/passwd`;
    // TiKV locks its port in the temporary directory, and the machines share /tmp.
    const temporary = 'mkdir -m 1777 /var/lib/tmp';
    for (const host of HOSTS) await machines.run(`${homes}\n${temporary}\n${installing(ON_HOSTS)}`, host);
    // TiUP takes some paths from the user's entry instead of HOME.
    await machines.run(
      `mkdir admin; mount --bind . /home; sed -i '1s|:/root:|:/home/admin:|' /etc/passwd\n${installing(ON_WORKSTATION)}`,
    );
    const hosts = new Hosts(machines, inputs);
    await hosts.#publishOfficial();
    starting.move();
    return hosts;
  }

  async #publishOfficial(): Promise<void> {
    const { tiupCluster, tidb, pd, tikv, prometheus, promtool, rules, packages } = this.#inputs;
    await this.run(`ln -s ${packages}/*.tar.gz /usr/local/source/etc .
      mkdir -p .tiup/bin .ssh official/prometheus; cd official
      openssl genrsa -out ~/.ssh/id_rsa 2048
      echo 'mirror = "/home/admin/upstream"' >~/.tiup/tiup.toml
      tiup mirror init ~/upstream; tiup mirror set ~/upstream; tiup mirror genkey; tiup mirror grant official
      ln -s ${tiupCluster} tiup-cluster; ln -s ${tidb} tidb-server; ln -s ${pd} pd-server
      ln -s ${prometheus} prometheus/prometheus; ln -s ${promtool} prometheus/promtool; ln -s ${rules.join(' ')} prometheus
      pack() { tar -ch $2 | gzip -1 >$1.tar.gz; }
      pack cluster tiup-cluster; pack tidb tidb-server; pack pd pd-server; pack prometheus prometheus
      ${tikv === undefined ? `zcat ../tessera-tikv-*.tar.gz >tikv.tar; touch ${STAND_IN}; tar -rf tikv.tar ${STAND_IN}; gzip -1 tikv.tar` : `ln -s ${tikv} tikv-server; pack tikv tikv-server`}
      tiup mirror publish cluster v1.16.5 cluster.tar.gz tiup-cluster
      for version in ${VERSIONS.join(' ')}; do
        for name in tidb pd tikv; do tiup mirror publish $name $version $name.tar.gz $name-server; done
        tiup mirror publish prometheus $version prometheus.tar.gz prometheus/prometheus
      done
      # A clone copies TiUP's own archive, and never opens it.
      cp cluster.tar.gz ~/upstream/tiup-linux-amd64.tar.gz
      rm -r ~/.tiup/keys`);
  }

  /** Runs a bash script in the administrator's home directory on the workstation. */
  run(script: string): Promise<string> {
    return this.#machines.run(
      `export HOME=/home/admin TIUP_HOME=/home/admin/.tiup TIUP_BIN=${this.#inputs.tiup}
      export PATH=$HOME/tessera:$PATH AWS_EC2_METADATA_DISABLED=true; cd
      exec bash -ec "$(cat <<'END_OF_SCRIPT'\n${script}\nEND_OF_SCRIPT\n)" </dev/null`,
      undefined,
      1_800_000,
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#machines[Symbol.asyncDispose]();
  }
}
