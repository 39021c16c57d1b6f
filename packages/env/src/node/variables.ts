/** A live view of this process's environment variables. */
export const nodeVariables: Readonly<Record<string, string | undefined>> = process.env;
