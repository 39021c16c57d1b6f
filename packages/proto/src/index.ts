/** The package's entry point exports the runtime. Import messages by file, as in `@tessera/proto/kvrpcpb`. */
export * from './runtime/index.ts';
