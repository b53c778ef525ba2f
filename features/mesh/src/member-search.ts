// What `mesh.find` looks for, in either kind of view.

import { checkOptions, is } from '@myelin/base/options'
import { FabricError, requireTopic } from '@myelin/fabric'
import type { MeshFindOptions } from '@myelin/feature'
import { agentNameText, parseAgentId } from '@myelin/identity'
import { agentKey, type Key, type Member, nameKey, tagOf, topicId, topicKey } from '@myelin/overlay'

export interface MemberSearch {
  readonly key: Key
  matches(member: Member): boolean
}

/** Throws `FABRIC_OPTION`. */
export function searchOf(options: MeshFindOptions): MemberSearch {
  const rules = { agent: is.text, name: is.text, topic: is.text, signal: is.signal }
  checkOptions('mesh.find', options, rules)
  const { agent, name, topic } = options
  if ([agent, name, topic].filter((one) => one !== undefined).length !== 1)
    throw misuse('give exactly one of agent, name and topic')
  if (topic !== undefined) {
    requireTopic(topic)
    const tag = tagOf(topicId(topic))
    return { key: topicKey(tag), matches: ({ topics }) => topics.includes(tag) }
  }
  if (name !== undefined) {
    const matches = (member: Member) => agentNameText(member.name) === agentNameText(name)
    return { key: nameKey(name), matches }
  }
  const id = parseAgentId(agent ?? '')
  if (!id.ok) throw misuse(`"${agent}" is not an agent id; give a name as name`)
  return { key: agentKey(id.value), matches: (member) => member.agent === id.value }
}

function misuse(problem: string): FabricError {
  return new FabricError('FABRIC_OPTION', `mesh.find: ${problem}`, { kind: 'usage' })
}
