// Whom an agent obeys that knows no member, because it joins without `from`. It asks all its peers about
// each one that writes to it, and obeys that one only if no member of a Raft cluster disowns it. So
// with two clusters in reach it joins neither. Agents in no cluster do not answer.
//
//   question   f7 · the id of the peer
//   answer     f9 from a member of a cluster that lacks it, else f8 · the id of the peer
//   refusal    fa, to the peer that was disowned

import { type Clock, concatBytes, type Logger, utf8Decode, utf8Encode } from '@myelin/base'
import { parseAgentId } from '@myelin/identity'
import { answersMs, leaderQuestionMs, rememberedMax, silenceMs } from './limits.ts'

const frameKinds = { question: 0xf7, agreement: 0xf8, objection: 0xf9 } as const

/** Tells an inviter that this agent has a second cluster in reach, so that it need not wait. */
export const ambiguousJoinNotice = 0xfa

export interface InviterPollParts {
  readonly id: string
  /** Empty while this agent waits. */
  members(): readonly string[]
  /** The agents that may be in a cluster with this one. */
  peers(): readonly string[]
  send(to: string, frame: Uint8Array): void
  readonly clock: Clock
  readonly logger: Logger
}

interface Poll {
  readonly startMs: number
  askedMs: number
  /** An objection lasts until its author takes it back, so a lost frame lets no peer in. */
  readonly answers: Map<string, 'none' | 'agreement' | 'objection'>
}

export class InviterPoll {
  readonly #parts: InviterPollParts
  readonly #polls = new Map<string, Poll>()

  constructor(parts: InviterPollParts) {
    this.#parts = parts
  }

  /** Whether the frames of a peer count. If not, they may when the others have answered. */
  admits(inviter: string): boolean {
    const { clock, peers, send } = this.#parts
    const nowMs = clock.monotonicMs()
    const before = this.#polls.get(inviter)
    if (before === undefined && this.#polls.size >= rememberedMax) return false
    // A peer must not win a poll while no other cluster is in reach, and use that much later.
    const isCurrent = before !== undefined && nowMs - before.askedMs < silenceMs
    const poll = isCurrent ? before : pollAfter(before, nowMs)
    this.#polls.set(inviter, poll)
    if (nowMs - poll.askedMs >= leaderQuestionMs) {
      poll.askedMs = nowMs
      for (const peer of peers().filter((one) => one !== inviter)) {
        if (!poll.answers.has(peer)) poll.answers.set(peer, 'none')
        send(peer, frameOf('question', inviter))
      }
    }
    const answers = [...poll.answers.values()]
    if (answers.includes('objection')) return false
    return !answers.includes('none') || nowMs - poll.startMs >= answersMs
  }

  /** Takes a question or an answer. Returns false for any other frame. */
  take(from: string, frame: Uint8Array): boolean {
    const [kind = 0] = frame
    if (kind < frameKinds.question || kind > frameKinds.objection) return false
    const parsed = parseAgentId(utf8Decode(frame.subarray(1)) ?? '')
    if (!parsed.ok) return true
    const { id, members, send, logger } = this.#parts
    const inviter = parsed.value
    if (kind === frameKinds.question) {
      const isOther = members().includes(id) && !members().includes(inviter)
      send(from, frameOf(isOther ? 'objection' : 'agreement', inviter))
      return true
    }
    const answers = this.#polls.get(inviter)?.answers
    const answer = kind === frameKinds.objection ? 'objection' : 'agreement'
    if (!answers?.has(from)) return true
    if (answer === 'objection') send(inviter, Uint8Array.of(ambiguousJoinNotice))
    if (answers.get(from) === answer) return true
    answers.set(from, answer)
    const mend = 'run "myelin cluster leave", then "myelin cluster join --from AGENT"'
    if (answer === 'objection')
      logger.log('warn', 'cluster-join-ambiguous', { inviter, other: from, mend })
    return true
  }
}

function pollAfter(before: Poll | undefined, startMs: number): Poll {
  const objections = [...(before?.answers ?? [])].filter(([, answer]) => answer === 'objection')
  return { startMs, askedMs: Number.NEGATIVE_INFINITY, answers: new Map(objections) }
}

function frameOf(kind: keyof typeof frameKinds, inviter: string): Uint8Array {
  return concatBytes(Uint8Array.of(frameKinds[kind]), utf8Encode(inviter))
}
