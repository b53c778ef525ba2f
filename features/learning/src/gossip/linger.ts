// A member that has finished stays until the others have, since they may still need its models. It leaves a
// member behind that has been unreachable for `waitMs`, and all of them after `timeoutMs`.

import { backoffBoundMs, sleep } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { gossipRetry } from '../limits.ts'
import { callMember, type Membership } from './member-calls.ts'

/** Resolves when no member needs this one any more, or when the signal aborts. */
export async function linger(own: Membership): Promise<void> {
  const { agent, plan, shelf, clock } = own
  const others = plan.members.filter((member) => member !== agent.id)
  const stop = new AbortController()
  const signal = AbortSignal.any([stop.signal, own.signal])
  const deadline = clock.setTimer(own.timeoutMs, () => stop.abort(), { keepsAlive: true })
  shelf.finish()
  await Promise.all(others.map((member) => awaitMember(own, member, signal)))
  deadline.cancel()
}

async function awaitMember(own: Membership, member: AgentId, signal: AbortSignal): Promise<void> {
  const { shelf, clock, waitMs } = own
  let heardMs = clock.monotonicMs()
  for (let attempt = 1; !signal.aborted; attempt += 1) {
    const answer = await callMember(own, member, { action: 'gossip-done', term: 0, at: 0 }, signal)
    if (answer?.action === 'gossip-done' || shelf.hasFinished(member)) return
    if (answer?.action === 'gossip-busy') heardMs = clock.monotonicMs()
    else if (clock.monotonicMs() - heardMs >= waitMs) return
    await sleep(clock, backoffBoundMs(attempt, gossipRetry), signal).catch(() => {})
    if (shelf.hasFinished(member)) return
  }
}
