// What no import shows the bundler, because it is looked up by name while the command runs. A test compares these lists with
// the sources.

/** Modules that run as threads. They lie beside the module that starts them, so all files of a bundle are in one folder. */
export const threads: Readonly<Record<string, string>> = {
  'audit-thread': 'packages/audit/src/audit-thread.ts',
  'bbs-thread': 'packages/bbs/src/bbs-thread.ts',
  'ckks-thread': 'features/inference/src/ckks-thread.ts',
  'mix-thread': 'features/mix/src/feature/mix-thread.ts',
  'model-thread': 'features/learning/src/own-model/model-thread.ts',
  'score-thread': 'features/scores/src/proving/score-thread.ts',
  'token-thread': 'packages/keystore/src/pkcs11/token-thread.ts',
  'verify-thread': 'runtime/agent/src/backup/verify-thread.ts',
  worker: 'runtime/node/src/workers/worker.ts',
}

/** The others run modules of a program, and the command alone has none. */
export const commandThreads: readonly string[] = [
  'audit-thread',
  'bbs-thread',
  'ckks-thread',
  'mix-thread',
  'model-thread',
  'score-thread',
  'token-thread',
  'verify-thread',
]

/**
 * These need no optional package and no module of the program, so they also run in a user's bundle. Each has a module
 * `NAME-code.ts` beside it.
 */
export const embeddedThreads: readonly string[] = [
  'audit-thread',
  'mix-thread',
  'token-thread',
  'verify-thread',
]

/** Modules that are imported by their file names, so that a user's bundler leaves them out. */
export const modulesByName: Readonly<Record<string, string>> = {
  'a2a-sdk-entry': 'features/a2a/src/feature/a2a-sdk-entry.ts',
}

/** Packages of which files are read as they are, with these files, since not all of them are JavaScript. */
export const copiedPackages: Readonly<Record<string, readonly string[]>> = {
  '@cedar-policy/cedar-wasm': ['package.json', 'nodejs'],
  'node-seal': [
    'package.json',
    'dist/index_allows.js',
    'dist/seal_allows.js',
    'dist/seal_allows.wasm',
  ],
}

/** Packages that become one module each, and keep their name. */
export const joinedPackages: readonly string[] = [
  '@chainsafe/libp2p-quic',
  '@opentelemetry/api',
  '@opentelemetry/exporter-trace-otlp-http',
  '@opentelemetry/resources',
  '@opentelemetry/sdk-trace',
  'smol-toml',
]

/** Packages that programs may look up by name, while the command always imports them. */
export const importedPackages: readonly string[] = ['yaml']

export const packagesByName: readonly string[] = [...Object.keys(copiedPackages), ...joinedPackages]
