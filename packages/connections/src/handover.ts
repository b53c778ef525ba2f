// The end of a session that another one replaces.

import { type Clock, emptyBytes, sleep, type Timer } from '@myelin/base'
import { setProgressTimer } from '@myelin/base/progress'
import type { SessionError } from '@myelin/session'
import { handoverTypeName } from '@myelin/wire'
import type { HealthFault } from './health.ts'
import { handoverUnhealthyMs, unhealthyRedialMs } from './limits.ts'
import type { Link } from './links.ts'

/**
 * Resolves when the peer has received everything of `old`, or when that was given up. The time
 * begins anew while rate limits hold messages back, because giving up would lose them.
 */
export async function leave(old: Link, clock: Clock, stallMs: number): Promise<void> {
  const { session } = old
  // Messages that still wait for this session come before the request. They are sent in the turn in which it gets ready.
  if (old.after !== undefined) await old.after.then(() => sleep(clock, 0))
  let timer: Timer
  const deadline = new AbortController()
  const wait = (): void => {
    timer = setProgressTimer({ clock, stallMs, progress: () => old.transferredBytes }, () =>
      session.isHeldBack ? wait() : deadline.abort({ code: 'SESSION_REQUEST_TIMEOUT' }),
    )
  }
  wait()
  // The request goes last, behind everything that is queued with any priority.
  await session
    .request(handoverTypeName, emptyBytes, {
      timeoutMs: Infinity,
      signal: deadline.signal,
      priority: 'low',
    })
    .then(
      () => {
        old.isLeft = true
        retire(old)
      },
      (error: Pick<SessionError, 'code'>) => {
        if (session.isOpen) void session.close('SESSION_GOING_AWAY', `no handover: ${error.code}`)
      },
    )
    .finally(() => timer.cancel())
}

/** Ends a session that both sides have left, once nothing is in progress in it. */
export function retire(link: Link): void {
  const { session, isLeft, isLeftByPeer, isQuiet } = link
  if (session.isInitiator && session.isOpen && isLeft && isLeftByPeer && isQuiet)
    void session.close('SESSION_GOING_AWAY', 'replaced')
}

/**
 * Ends an unhealthy session, but not before its requests have: a handler that blocks its process
 * answers no ping either. The system of such a peer still takes TCP connections, and that of a dead
 * one does not. `replace` resolves to the error of an attempt to open another session.
 */
export function endUnhealthy(
  link: Link,
  fault: HealthFault,
  clock: Clock,
  replace: () => Promise<unknown>,
): void {
  const { session } = link
  const takesConnections = session.isInitiator && session.transport === 'tcp'
  let isDead = false
  const call = async (): Promise<void> => {
    if (!session.isOpen || link.isRetiring) return
    const { code } = Object(await replace())
    isDead = takesConnections && /^TRANSPORT_|^FABRIC_UNREACHABLE/.test(code)
    if (session.isOpen) clock.setTimer(unhealthyRedialMs, call)
  }
  const check = (): void => {
    if (!session.isOpen) return
    if (session.stats.requestsPending > 0 && !isDead) clock.setTimer(handoverUnhealthyMs, check)
    else void session.close('SESSION_GOING_AWAY', `unhealthy: ${fault}`)
  }
  void call()
  clock.setTimer(handoverUnhealthyMs, check)
}
