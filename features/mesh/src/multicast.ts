// Sends the same message to several agents, to each in a session of its own.

import { describeError } from '@myelin/base'
import type { BroadcastOutcome, Fabric, PeerTarget } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'

/** Resolves when each agent has the message or cannot receive it. An agent that is named twice gets it once. */
export async function multicast(
  agent: Pick<Fabric, 'resolve' | 'send' | 'targets'>,
  to: readonly PeerTarget[],
  type: string,
  payload: unknown,
  looksUpNames: boolean,
): Promise<BroadcastOutcome> {
  if (looksUpNames) await Promise.all(to.map((target) => agent.targets.whenResolved(target, {})))
  const delivered: AgentId[] = []
  const failed: { agent: AgentId; reason: string }[] = []
  const tell = async (id: AgentId) => {
    try {
      await agent.send(id, type, payload)
      delivered.push(id)
    } catch (error) {
      failed.push({ agent: id, reason: describeError(error) })
    }
  }
  await Promise.all([...new Set(to.map((target) => agent.resolve(target)))].map(tell))
  return { delivered, failed }
}
