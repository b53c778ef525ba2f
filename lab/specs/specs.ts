// The specifications, each written in TLA+ and in Promela, and how far their checkers go. Both languages describe the same
// system, so with the same bounds they have the same number of states.

export interface Bounds {
  /** Constants of the TLA+ module that differ from its `.cfg` file. */
  readonly tla: Readonly<Record<string, number>>
  /** Macros of the Promela model. */
  readonly promela: Readonly<Record<string, number>>
}

export interface Spec {
  /** The name of its files. */
  readonly name: string
  readonly describes: string
  /** What both checkers explore. The first takes seconds. */
  readonly bounds: readonly [Bounds, ...Bounds[]]
  /** What is left to Spin, which is faster. */
  readonly larger: readonly Bounds['promela'][]
}

export const specs: readonly Spec[] = [
  {
    name: 'raft-election',
    describes: 'a Raft cluster has one leader in a term, and it has all that is committed',
    bounds: [
      { tla: { TermMax: 1, CrashesMax: 1 }, promela: { TERMS: 1, CRASHES: 1 } },
      { tla: { TermMax: 2, CrashesMax: 0 }, promela: { TERMS: 2, CRASHES: 0 } },
    ],
    larger: [{ TERMS: 2, CRASHES: 2 }],
  },
  {
    name: 'raft-log',
    describes: 'the logs of a Raft cluster match, and what is committed stays',
    bounds: [
      { tla: { TermMax: 4, EntriesMax: 1 }, promela: { TERMS: 4, ENTRIES: 1 } },
      { tla: { TermMax: 3, EntriesMax: 2 }, promela: { TERMS: 3, ENTRIES: 2 } },
    ],
    larger: [{ TERMS: 4, ENTRIES: 2 }],
  },
  {
    name: 'pbft-agreement',
    describes: 'honest members decide the same, whatever one of four says, over changes of view',
    bounds: [
      { tla: { Liar: 0, ViewMax: 1 }, promela: { LIAR: 0, VIEWS: 2 } },
      { tla: { Liar: 1, ViewMax: 1 }, promela: { LIAR: 1, VIEWS: 2 } },
    ],
    larger: [0, 1, 2].map((liar) => ({ LIAR: liar, VIEWS: 3 })),
  },
  {
    name: 'handshake',
    describes:
      'both sides of a session know who the other is, and nobody between them chose for them',
    bounds: [{ tla: {}, promela: {} }],
    larger: [],
  },
]

export interface Exploration {
  readonly states: number
  /** What does not hold. Undefined if everything does. */
  readonly violation: string | undefined
}
