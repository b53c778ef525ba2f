// What proofs and encrypted computation cost, in time and bytes. Each part has its contests in `proofs/`.

import { type BenchOptions, type Contest, defineBench } from './harness.ts'
import { ckksContests } from './proofs/ckks.ts'
import { credentialContests } from './proofs/credentials.ts'
import { prio3Contests } from './proofs/prio3.ts'
import { scoreContests } from './proofs/scores.ts'

/** Sets up the contests of one part. What it adds to `open` is closed after the run. */
type Part = (options: BenchOptions, open: AsyncDisposableStack) => Promise<readonly Contest[]>

const parts: readonly Part[] = [
  ckksContests,
  // Beside its own code of the last release, since no library computes it.
  prio3Contests,
  credentialContests,
  scoreContests,
]

export const bench = defineBench({
  name: 'proofs',
  summary: 'Proofs and encrypted computation, beside the libraries that they are built on.',
  open: async (options) => {
    const open = new AsyncDisposableStack()
    async function* contests(): AsyncIterable<Contest> {
      for (const part of parts) yield* await part(options, open)
    }
    return { contests: contests(), [Symbol.asyncDispose]: () => open.disposeAsync() }
  },
})
