/** A live view of this process's environment variables. */
export const nodeVariables: Readonly<Record<string, string | undefined>> = process.env;

/** Configures a library that reads only the environment, unless the operator has done so. */
export function setDefaultVariable(name: string, value: string): void {
  process.env[name] ??= value;
}
