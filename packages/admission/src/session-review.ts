// Judges open sessions again when the grounds of their admission change: trust, roles, blocks,
// loans, networks, revocation lists or the validity of a certificate. An agent that loses its
// rights is therefore disconnected at once, not at its next call.

import type { Clock, Timer } from '@myelin/base'
import type { Fabric } from '@myelin/fabric'
import type { Guard } from '@myelin/guard'
import type { Session } from '@myelin/session'
import type { PeerAuthorizer } from './peer-authorizer.ts'
import type { Visitors } from './visitors.ts'

export interface ReviewParts {
  readonly agent: Pick<Fabric, 'expel' | 'disconnect' | 'peers' | 'watchPeers'>
  readonly judge: Pick<PeerAuthorizer, 'review'>
  /** Reports every change that affects judgements. */
  readonly guard: Pick<Guard, 'watch'>
  /** A visit concerns only the sessions of its own agent. */
  readonly visitors?: Pick<Visitors, 'of' | 'watch'>
  readonly clock: Clock
}

/** No event reports that a list has expired without a successor, so sessions are also checked at this interval. */
const waitMsMax = 60_000
/** A new member takes nothing from others, and a review for each of a thousand would take minutes. */
const gainWaitMs = 5_000
const visitEnded = { code: 'SESSION_NOT_TRUSTED', reason: 'its visit has ended' } as const

/** Runs until disposed. */
export function reviewSessions({ agent, judge, guard, visitors, clock }: ReviewParts): Disposable {
  let timer: Timer | undefined
  let dueMs = Number.POSITIVE_INFINITY
  let isPlanned = false
  let isOver = false
  const plan = (expiresMs: number) => {
    if (expiresMs >= dueMs) return
    timer?.cancel()
    dueMs = expiresMs
    const waitMs = Math.max(0, expiresMs - clock.wallMs())
    timer = clock.setTimer(Math.min(waitMs, waitMsMax), review)
  }
  const reviewOne = (session: Session) => {
    const found = judge.review(session)
    if (found !== 'changed') return found
    // The peer reconnects with its current roles.
    void agent.disconnect(session.peer.agent)
    return undefined
  }
  const review = () => {
    isPlanned = false
    if (isOver) return
    dueMs = Number.POSITIVE_INFINITY
    agent.expel(reviewOne)
    for (const { expiresMs } of agent.peers()) if (expiresMs !== undefined) plan(expiresMs)
  }
  /** Several changes in one turn of the event loop cause one review. */
  const soon = () => {
    if (isPlanned) return
    isPlanned = true
    clock.defer(review)
  }
  const changes = guard.watch((isGain) => (isGain ? plan(clock.wallMs() + gainWaitMs) : soon()))
  // Also a peer with other trust loses its sessions, because handlers in them still act for the user.
  const visits = visitors?.watch((visitor) =>
    agent.expel(visitors.of(visitor) ? reviewOne : () => visitEnded, visitor),
  )
  const arrivals = agent.watchPeers((event) => {
    if (event.kind !== 'connected') return
    if (event.peer.expiresMs !== undefined) plan(event.peer.expiresMs)
    // Much may have changed between the decision and this session.
    clock.defer(() => {
      if (!isOver) agent.expel(reviewOne, event.peer.agent)
    })
  })
  return {
    [Symbol.dispose]: () => {
      isOver = true
      timer?.cancel()
      changes[Symbol.dispose]()
      visits?.[Symbol.dispose]()
      arrivals[Symbol.dispose]()
    },
  }
}
