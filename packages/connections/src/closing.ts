// Ends the sessions of an agent that closes, and reports the messages that they could not deliver.

import { type Clock, sleep } from '@myelin/base'
import { is, type OptionRules, warnOnce } from '@myelin/base/options'
import { isFeatureType, type MessageTypes } from '@myelin/wire'
import { tunnelTransportName } from './detours.ts'
import { FabricError } from './errors.ts'
import { closingGraceMs, pacedLookMs } from './limits.ts'
import type { Link } from './links.ts'

/** Options of `agent.close`. */
export interface CloseOptions {
  /**
   * How long running handlers, jobs and queued messages may take, in ms. By default, work gets 10 s,
   * and messages are sent for as long as they move.
   */
  readonly drainMs?: number | undefined
  /**
   * What happens if messages that `send` has accepted may not have arrived: a warning of the process
   * by default, or with `fail` a rejection with `FABRIC_UNDELIVERED`. The agent is closed either way.
   */
  readonly ifUndelivered?: 'warn' | 'fail' | undefined
}

export const closeRules: OptionRules<CloseOptions> = {
  drainMs: is.number,
  ifUndelivered: is.oneOf('warn', 'fail'),
}

interface Terms extends CloseOptions {
  readonly clock: Clock
  readonly types: MessageTypes
  /** The end of the time for handlers. */
  readonly endMs: number
}

export async function closeLinks(links: readonly Link[], terms: Terms): Promise<void> {
  // A tunnel runs in a stream of another session, which therefore closes after it.
  const mayCarry = ({ session }: Link): boolean =>
    session.transport !== tunnelTransportName && session.stats.streamsOpen > 0
  const cutMs = Math.max(terms.endMs, terms.clock.monotonicMs() + closingGraceMs)
  for (const group of [links.filter((link) => !mayCarry(link)), links.filter(mayCarry)])
    await Promise.all(group.map((one) => close(one, terms, cutMs)))
  const losses = links
    .filter((link) => link.session.undeliveredBytes > 0)
    // Features repeat what was lost.
    .filter((link) => link.postedTypes.some((one) => !isFeatureType(terms.types, one)))
    .map(({ session }) => `${session.undeliveredBytes} bytes for ${session.peer.agent}`)
  if (losses.length === 0) return
  const message = `the agent has closed, and up to ${losses.join(', ')} may not have arrived; use mail for messages that must arrive`
  if (terms.ifUndelivered === 'fail') throw new FabricError('FABRIC_UNDELIVERED', message)
  warnOnce('MESSAGES_UNDELIVERED', message)
}

/** Messages that the peer's rate limits hold back get time until `endMs`. */
async function close(
  { session }: Link,
  { clock, endMs, drainMs }: Terms,
  cutMs: number,
): Promise<void> {
  while (session.isHeldBack && session.stats.queuedBytes > 0 && clock.monotonicMs() < endMs)
    await sleep(clock, Math.min(pacedLookMs, endMs - clock.monotonicMs()))
  const leftMs = Math.max(0, cutMs - clock.monotonicMs())
  const cut = (): void => session.expel('SESSION_GOING_AWAY')
  const limit = drainMs === undefined ? undefined : clock.setTimer(leftMs, cut)
  await session.close('SESSION_GOING_AWAY')
  limit?.cancel()
}
