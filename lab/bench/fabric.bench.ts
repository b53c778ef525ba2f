// The fabric (docs/guides/messages/messaging.md): mail, requests, topics, paths, bundles, groups.

import { openDtnContests } from './fabric/dtn.ts'
import { groupsArena } from './fabric/groups.ts'
import { mailArena } from './fabric/mail.ts'
import { pathArena } from './fabric/paths.ts'
import { queueArena } from './fabric/queue.ts'
import { openRelayContests } from './fabric/relay.ts'
import { requestArena } from './fabric/requests.ts'
import { topicArena } from './fabric/topics.ts'
import { type Arena, type Bench, type BenchOptions, type Contest, defineBench } from './harness.ts'

const full = {
  mail: { mails: 40_000, flyingMax: 4_000 },
  queue: { waiting: 1_000_000, critical: 200 },
  requests: 100_000,
  topics: { topics: 1_000, subscribers: 100 },
  groups: { members: 1_000 },
  turnMs: 100,
} as const
const quick = {
  mail: { mails: 500, flyingMax: 100 },
  queue: { waiting: 1_000, critical: 5 },
  requests: 500,
  topics: { topics: 5, subscribers: 3 },
  groups: { members: 4 },
  turnMs: 2,
} as const

export const bench: Bench = defineBench({
  name: 'fabric',
  summary:
    'Mail that is on disk before it is acknowledged, requests, topics, relays, bundles, groups.',
  layer: 'agents in one process, or parts of them',
  open: async (options) => ({
    contests: inTurn(options),
    [Symbol.asyncDispose]: async () => {},
  }),
})

/** Each arena is open for its own contests alone: agents that still work off mail slow down what comes next. */
async function* inTurn({ isQuick = false }: BenchOptions): AsyncGenerator<Contest> {
  const amounts = isQuick ? quick : full
  const arenas: readonly (() => Arena | Promise<Arena>)[] = [
    () => mailArena(amounts.mail),
    () => queueArena(amounts.queue),
    () => requestArena(amounts),
    () => topicArena(amounts.topics),
    () => pathArena(amounts),
    () => openRelayContests({ isQuick }),
    () => openDtnContests({ isQuick }),
    () => groupsArena(amounts.groups),
  ]
  for (const open of arenas) {
    await using arena = await open()
    yield* arena.contests
  }
}
