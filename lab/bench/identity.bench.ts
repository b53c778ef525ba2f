// Identity, part by part (R196): what is asked of each certificate and of each message.

import { type Bench, defineBench } from './harness.ts'
import { auditArena } from './identity/audit.ts'
import { guardOperations } from './identity/guard.ts'
import { validationOperations } from './identity/validation.ts'
import { timed } from './micro/timing.ts'

const full = { turnMs: 100, leaves: 2_100, entries: 60_000 } as const
const quick = { turnMs: 2, leaves: 4, entries: 1_000 } as const

export const bench: Bench = defineBench({
  name: 'identity',
  summary:
    'Certificates verified for the first time and again, capabilities, and the audit log on the disk.',
  layer: 'single functions, in one process',
  open: async ({ isQuick = false }) => {
    const amounts = isQuick ? quick : full
    const audit = await auditArena(amounts)
    return {
      contests: [
        ...timed(amounts, [
          ...(await validationOperations(amounts.leaves)),
          ...(await guardOperations()),
        ]),
        ...audit.contests,
      ],
      [Symbol.asyncDispose]: () => audit[Symbol.asyncDispose](),
    }
  },
})
