// The time limit of a method's call.

import type { NodeAgent } from '@myelin/agent'
import { type Clock, withDeadline } from '@myelin/base'
import { isDefault } from '@myelin/config'
import type { AgentId } from '@myelin/identity'

interface Caller {
  readonly agent: NodeAgent
  readonly clock: Clock
  /** Aborted when the caller closes the connection. */
  readonly signal: AbortSignal
}

interface Limit {
  readonly timeoutMs: number | undefined
  readonly what: string
  /** Counts moved bytes. It extends the limit unless the user has set one. */
  readonly progress?: () => number
}

/** Whether the call or the settings give a limit. */
export function isFixedLimit(agent: NodeAgent, timeoutMs: number | undefined): boolean {
  return timeoutMs !== undefined || !isDefault(agent.configuration.request, 'timeoutMs')
}

/** Counts the bytes that leave while messages are queued: a stream alone keeps no message waiting. */
export function queueProgress(agent: NodeAgent, to?: AgentId): () => number {
  let [movedBytes, lastBytes] = [0, 0]
  return () => {
    // Mail for an absent peer may be on its way to a relay.
    const direct = agent.peers().filter((peer) => peer.agent === to)
    const peers = direct.length > 0 ? direct : agent.peers()
    const bytesSent = peers.reduce((sum, { stats }) => sum + stats.bytesSent, 0)
    if (peers.some(({ stats }) => stats.queuedBytes > 0)) movedBytes += bytesSent - lastBytes
    lastBytes = bytesSent
    return movedBytes
  }
}

/** Runs work that ends at its time limit or when the caller's signal aborts. */
export async function within<Value>(
  { agent, clock, signal }: Caller,
  limit: Limit,
  work: (signal: AbortSignal) => Promise<Value>,
): Promise<Value> {
  const { timeoutMs = agent.configuration.request.timeoutMs, what } = limit
  const progress = isFixedLimit(agent, limit.timeoutMs) ? undefined : limit.progress
  const stop = new AbortController()
  try {
    const running = work(AbortSignal.any([signal, stop.signal]))
    return await withDeadline(running, { clock, timeoutMs, progress, signal, what })
  } finally {
    stop.abort()
  }
}
