/** What generated code imports. */
export * from './budget.ts';
export * from './empty.ts';
export * from './reader.ts';
export * from './recent.ts';
export * from './types.ts';
export * from './writer.ts';
