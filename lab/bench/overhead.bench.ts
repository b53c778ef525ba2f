// What security costs a session and each message (R196), in processor time: one row for each goal. The benches `micro`, `identity` and
// `speed` measure the same parts in more detail, and beside other software.

import { type Bench, type Contest, defineBench } from './harness.ts'
import { guardOperations } from './identity/guard.ts'
import { validationOperations } from './identity/validation.ts'
import { sessionContests } from './micro/sessions.ts'
import { processorMs, timed } from './micro/timing.ts'
import { encryptionArena } from './overhead/encryption.ts'

const full = {
  turnMs: 100,
  leaves: 2_100,
  messages: 200_000,
  roundTrips: 5_000,
  handshakes: 100,
  idle: 0,
} as const
const quick = {
  turnMs: 2,
  leaves: 4,
  messages: 10_000,
  roundTrips: 100,
  handshakes: 5,
  idle: 0,
} as const

/** The beginnings of their titles in the other benches. */
const shown = [
  'handshake',
  'chain of three by ed25519, verified for the first time',
  'encryption',
  'role, capability',
  'sequence number',
]

export const bench: Bench = defineBench({
  name: 'overhead',
  summary:
    'What security costs: handshake, certificate, encryption, and the checks of each message.',
  layer: 'single parts of a session',
  open: async ({ isQuick = false }) => {
    const amounts = isQuick ? quick : full
    const sessions = await sessionContests(amounts)
    const encryption = await encryptionArena(amounts)
    const checks = [...(await validationOperations(amounts.leaves)), ...(await guardOperations())]
    const contests: readonly Contest[] = [
      ...sessions.contests,
      ...timed({ ...amounts, nowMs: processorMs }, checks),
      ...encryption.contests,
    ]
    return {
      contests: contests.filter(({ title }) => shown.some((start) => title.startsWith(start))),
      [Symbol.asyncDispose]: async () => {
        await encryption[Symbol.asyncDispose]()
        await sessions[Symbol.asyncDispose]()
      },
    }
  },
})
