// What tests must cover of each package, by scripts/coverage.ts.

export interface Share {
  readonly lines: number
  readonly branches: number
}

/** In percent. Every line of what reads the bytes of strangers. */
export const goals: Readonly<Record<string, Share>> = {
  wire: { lines: 100, branches: 98 },
  // Which engines and locks a machine has decides over some branches.
  crypto: { lines: 98, branches: 97 },
  session: { lines: 98, branches: 98 },
  transport: { lines: 95, branches: 90 },
  base: { lines: 95, branches: 95 },
}

export const goalOfOthers: Share = { lines: 90, branches: 80 }

/** In percent of the lines of code that the tests in memory run, by scripts/suite-coverage.ts. */
export const unitGoal = 90

/** These reach it, and have to go on doing so. */
export const unitPackages: readonly string[] = [
  ...['base', 'command', 'compliance', 'consensus', 'crypto', 'dark', 'groups', 'guard'],
  ...['identity', 'libp2p', 'logs', 'mailbox', 'mesh', 'onion', 'privacy', 'session'],
  ...['storage', 'testkit', 'threshold', 'wire'],
]

export interface NetworkModule {
  /** The folder of its sources. */
  readonly sources: string
  /** Patterns of its tests. Only those in memory run. */
  readonly tests: readonly string[]
}

/** The modules of the peer-to-peer network. Each reaches `unitGoal` by its own tests, by scripts/network-coverage.ts. */
export const networkModules: Readonly<Record<string, NetworkModule>> = {
  libp2p: { sources: 'integrations/libp2p/src', tests: ['integrations/libp2p/test/*.test.ts'] },
  quic: {
    sources: 'packages/transport/src/quic',
    tests: ['packages/transport/test/quic*.test.ts'],
  },
  onion: { sources: 'features/onion/src', tests: ['features/onion/test/**/*.test.ts'] },
  dark: { sources: 'features/dark/src', tests: ['features/dark/test/**/*.test.ts'] },
  mesh: {
    sources: 'packages/overlay/src',
    // The bounded view is tested between whole agents.
    tests: ['packages/overlay/test/*.test.ts', 'runtime/node/test/mesh/bounded-mesh.test.ts'],
  },
  nat: {
    sources: 'features/nat/src',
    tests: ['features/nat/test/{hole-*,punch,port-control}.test.ts'],
  },
}

/** All sources together do not reach it yet, and must not fall below this. */
export const unitFloor = 77

/** In percent of the lines of code that any test of the full tier runs. It holds for all sources together and for each package. */
export const suiteGoal = 90

/** Exempt from it. Much of `browser` runs only in Chromium, which is not measured. */
export const belowSuiteGoal: readonly string[] = ['browser']
