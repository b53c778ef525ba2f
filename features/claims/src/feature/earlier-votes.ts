// Finds out whether a register has gone on before a restored agent begins it. Its backup cannot tell.

import { type Clock, sleep } from '@myelin/base'
import { type Decided, isDecidedBy, type PbftKeys, quorumOf } from '@myelin/consensus'
import type { Agent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { agreementKey } from '../heritage.ts'
import { ClaimNetwork } from './claim-network.ts'

export interface AskingParts {
  readonly agent: Pick<Agent, 'id' | 'send' | 'handle' | 'sessions'>
  readonly clock: Clock
  readonly members: readonly AgentId[]
  readonly name: string
  readonly lineage: string | undefined
  readonly keys: PbftKeys
}

const answerMs = 1500

/** `used` if it has decided something, and `unknown` if too few members can be reached to say. */
export async function askForEarlierVotes(parts: AskingParts): Promise<'new' | 'used' | 'unknown'> {
  const { agent, clock, members } = parts
  const others = members.filter((one) => one !== agent.id)
  // The others agree on a successor by themselves, also before this agent begins it.
  const isUse = ({ vertex, signatures }: Decided) =>
    vertex.key !== agreementKey(parts.lineage) ||
    [vertex.author, ...signatures.map(({ node }) => node)].includes(agent.id)
  let isUsed = false
  using network = new ClaimNetwork({
    ...parts,
    mesh: () => undefined,
    take: (_from, message) => {
      if (message.kind === 'news')
        isUsed ||= message.decided.some((one) => isUse(one) && isDecidedBy(parts, one))
      return undefined
    },
  })
  const pings = await Promise.allSettled(others.map((one) => agent.sessions.ping(one)))
  network.send({ kind: 'ask-news', life: 0, after: 0, state: 'f'.repeat(64) }, undefined)
  // A member that has not begun the register does not answer.
  await sleep(clock, answerMs)
  if (isUsed) return 'used'
  // So many include another member of each quorum that has decided with this agent.
  const needed = Math.min(others.length, members.length - quorumOf(members.length) + 1)
  return pings.filter(({ status }) => status === 'fulfilled').length >= needed ? 'new' : 'unknown'
}
