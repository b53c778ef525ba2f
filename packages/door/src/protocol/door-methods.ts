// The methods for members of an agent that no frame reaches. Pure.

import {
  anyText,
  count,
  flag,
  listOf,
  oneOf,
  optional,
  record,
  recordFor,
  whole,
} from '@myelin/base/check'
import type { BroadcastOutcome } from '@myelin/fabric'
import type { HealthReport } from '@myelin/feature'
import {
  agentId,
  anyBytes,
  type MethodDeclarations,
  type MethodsOf,
  objectOf,
  shortText,
} from '@myelin/feature/methods'
import { type DeadLetter, mailPriorities } from '@myelin/mail'
import { listedMailsMax } from './limits.ts'

export interface ControlDeadLetter extends Omit<DeadLetter, 'mail'> {
  readonly type: string
  readonly id: string
  readonly bytes: number
  /** Set if its sender has cancelled it, so that it should not be sent again. */
  readonly isCancelled?: true
}

export const mailPage = { after: optional(count, 0), limit: optional(whole(1, listedMailsMax)) }

/** All but `type-add` concern every peer and type, so a program with limits has none of them. */
export const doorMethods = {
  health: {
    describes: 'Says what works, what does not, and what to do about it.',
    caller: 'whole',
    params: {},
    result: objectOf<HealthReport>(),
  },
  'dead-letters': {
    describes: 'Lists the mail that could not be delivered or handled.',
    caller: 'whole',
    params: mailPage,
    result: record({ letters: listOf(objectOf<ControlDeadLetter>()), count }),
  },
  'dead-letter-read': {
    describes: 'Gives the dead letters with their mail. Only the owner gets those of features.',
    caller: 'whole',
    params: { after: mailPage.after, limit: optional(count) },
    yields: objectOf<DeadLetter>(),
  },
  'dead-letter-end': {
    describes:
      'Deletes a dead letter, or with `isRevived` tries it again. Only the owner may do so for the mail of a feature.',
    caller: 'whole',
    params: { number: count, isRevived: flag },
    result: record({ isFound: flag }),
  },
  broadcast: {
    describes: 'Sends a message to all connected peers that may receive its type.',
    caller: 'whole',
    params: { type: shortText, payload: anyBytes, priority: optional(oneOf(...mailPriorities)) },
    result: recordFor<BroadcastOutcome>({
      delivered: listOf(agentId),
      failed: listOf(record({ agent: agentId, reason: anyText }, 'BroadcastFailure')),
    }),
  },
  connect: {
    describes: 'Opens a session with a peer, unless there is one.',
    caller: 'whole',
    params: { agent: shortText },
    result: record({ agent: agentId, name: anyText, roles: listOf(anyText) }),
  },
  disconnect: {
    describes: 'Closes all sessions with a peer.',
    caller: 'whole',
    params: { agent: shortText },
  },
  'type-add': {
    describes:
      'Lets the agent take answers, publications and mail of a message type, as it does after a `listen`.',
    caller: 'any',
    params: { type: shortText },
  },
} as const satisfies MethodDeclarations

export type DoorMethodTypes = MethodsOf<typeof doorMethods>
