/** Information about the host for operators and dashboards. The product never bases decisions on it. */
export interface MachineItem {
  /** One of TiKV's categories: `cpu`, `memory`, `disk`, `net` or `system`. */
  readonly kind: string;
  readonly name: string;
  readonly values: Readonly<Record<string, string>>;
}

export interface Machine {
  /** Returns the hardware description. */
  hardware(): Promise<readonly MachineItem[]>;
  /** Returns the current load. Rates are measured over one second. */
  load(): Promise<readonly MachineItem[]>;
  /** Returns the number of cores that the process may use. A cgroup limit can make it a fraction. */
  cpuQuota(): number;
  /** Returns the CPU time of all threads of the process. */
  processCpuSeconds(): number;
  /** Returns the time that all cores of the machine together have been idle, or undefined if it is unknown. */
  idleCpuSeconds(): number | undefined;
  /** Returns the number of files that the process may open, or undefined if it is unknown or unlimited. */
  descriptorsMax?(): number | undefined;
  /** Returns kernel settings. */
  system(): Promise<readonly MachineItem[]>;
  /** Returns a number that is equal for all paths on one file system of one machine, or undefined if it is unknown. */
  fileSystemId(path: string): Promise<number | undefined>;
}
