// What an operator should know of a register. Pure.

import { quorumOf } from '@myelin/consensus'
import type { HealthLine } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import type { ClaimsStatus } from './claim-register.ts'
import { unagreedText } from './joined-registers.ts'

const replace = 'give the register a successor without it: myelin help claim end'
const compare =
  'start all members; if it stays, their handovers differ: run "myelin end claims" here, and let a quorum that works give its register a successor (myelin help claim end), or else begin an empty one with --name'

interface Register {
  readonly status: ClaimsStatus
  readonly failure: string | undefined
  readonly unheard: readonly AgentId[]
  readonly isAgreed?: boolean
}

export function claimsHealth({ status, failure, unheard, isAgreed }: Register): HealthLine[] {
  if (failure !== undefined) {
    const mend = 'free or repair the disk of the home, and restart the agent'
    return [{ check: 'store', state: 'fault', says: failure, mend }]
  }
  const { members, liars, unreachable = [], open } = status
  const [voters, needed] = [members.length, quorumOf(members.length)]
  const reachable = voters - unreachable.length
  const says = `${reachable} of ${voters} members can be reached`
  const isStarting = unheard.some((member) => !unreachable.includes(member))
  const quorum = { check: 'quorum', figures: { voters, reachable, open_claims: open } }
  const lying = { check: 'liars', figures: { liars: liars.length } }
  const start =
    'start the missing members, and run "myelin claim start MEMBER..." at those that have not'
  const split = { check: 'successor', says: unagreedText, mend: compare }
  return [
    ...(isAgreed === false ? [{ ...split, state: isStarting ? 'warning' : 'fault' } as const] : []),
    reachable >= needed
      ? { ...quorum, state: 'ok', says: isStarting ? 'the members are finding each other' : says }
      : {
          ...quorum,
          state: 'fault',
          says: `nothing is decided: ${says}, and it takes ${needed}`,
          mend: start,
        },
    unreachable.length === 0
      ? { check: 'members', state: 'ok', says: 'no member is overdue' }
      : {
          check: 'members',
          state: 'warning',
          says: `cannot be reached: ${unreachable.join(', ')}`,
          mend: `start it; if it is lost for good, ${replace}`,
        },
    liars.length === 0
      ? { ...lying, state: 'ok', says: 'no member was caught lying' }
      : {
          ...lying,
          state: 'warning',
          says: `has contradicted itself: ${liars.join(', ')}`,
          mend: replace,
        },
  ]
}
