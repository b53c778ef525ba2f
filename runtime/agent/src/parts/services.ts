// Lists who serves what (docs/guides/messages/anycast.md). Each agent tells a peer only the types that this peer
// may send it. Peers with which an agent hides that it talks are neither asked nor listed.

import { type Clock, MyelinError, withDeadline } from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import {
  Refusal,
  requireTopic,
  resourceOfTopic,
  type Served,
  servedOf,
  servicesType,
} from '@myelin/fabric'
import type { RunningMesh } from '@myelin/feature'
import { allows } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import { darkTransportName } from '@myelin/transport/hidden-address'
import { isFeatureType } from '@myelin/wire'
import type { AgentCore } from '../core.ts'

/** Options of `agent.network.services`. */
export interface ServicesOptions {
  /** Lists only agents that handle this type. */
  readonly type?: string | undefined
  /** Lists only agents that have this topic. */
  readonly topic?: string | undefined
  /** Lists only agents with these ids, and asks no other. */
  readonly agents?: readonly string[] | undefined
  /** How long each agent has to answer, in ms. The default is 3 s. */
  readonly timeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
}

interface Named {
  readonly agent: AgentId
  /** The name in the trust store, or else the one that the agent gives itself. */
  readonly name: string
}

/** Who serves what. */
export interface Services {
  /** The agents that serve something, this one included. */
  readonly agents: readonly (Named & Served)[]
  /** Agents that may serve something too, each with the code of the error. */
  readonly unanswered: readonly (Named & { readonly reason: string })[]
  /** Set if the agent has a bounded view of its mesh, and may not have found all. */
  readonly isPartial?: true
}

interface ServingAgent extends Pick<AgentCore, 'fabric' | 'security' | 'trust'> {
  readonly runningMesh: RunningMesh | undefined
}

const typeName = 'mesh-services'
const answerMs = 3000
/** Agents that are asked at the same time, and in all. */
const askingMax = 64
const askedMax = 1024

const servicesRules: OptionRules<ServicesOptions> = {
  type: is.text,
  topic: is.text,
  agents: is.list,
  timeoutMs: is.number,
  signal: is.signal,
}

/** Answers the peers that ask and may receive `mesh-services`. */
export function tellServices(agent: ServingAgent): void {
  const { fabric } = agent
  const { access } = agent.security
  fabric.types.register(servicesType())
  fabric.handle(typeName, ({ from }) => {
    const [session] = fabric.sessionsWith(from)
    if (session === undefined || fabric.audience.includes(from, { type: typeName }) !== true)
      throw new Refusal(`your roles do not let you receive "${typeName}"`)
    const gate = access.guard.gate(from, session)
    return servedOf(
      ownTypes(agent).filter((type) => access.guard.permits(from, session, type)),
      (agent.runningMesh?.served ?? []).filter(({ topic }) =>
        gate.mayBeAsked(resourceOfTopic(topic)),
      ),
    )
  })
}

export async function listServices(
  agent: ServingAgent,
  clock: Clock,
  options: ServicesOptions,
): Promise<Services> {
  checkOptions('network.services', options, servicesRules)
  const { fabric, trust, runningMesh: mesh } = agent
  const { type, topic, signal, timeoutMs = answerMs } = options
  if (topic !== undefined) requireTopic(topic)
  const isWanted = (id: AgentId) => options.agents?.includes(id) ?? true
  const named = (id: AgentId) => ({
    agent: id,
    name: trust.get(id)?.name ?? fabric.known(id)?.name ?? '',
  })
  const agents: (Named & Served)[] = []
  const unanswered: (Named & { reason: string })[] = []
  const note = (who: Named, { types, topics }: Served) => {
    const hasType = type === undefined ? types.length > 0 : types.includes(type)
    if (hasType && (topic === undefined || topics.includes(topic)))
      agents.push({ ...who, types, topics })
  }
  if (isWanted(fabric.id))
    note({ agent: fabric.id, name: fabric.name }, servedOf(ownTypes(agent), mesh?.served ?? []))
  if (topic !== undefined && mesh?.isBounded) await mesh.find({ topic, signal })
  const peers = candidatesOf(agent, topic).filter(isWanted)
  for (const id of peers.splice(askedMax)) unanswered.push({ ...named(id), reason: 'NOT_ASKED' })
  const work = async () => {
    for (let id = peers.shift(); id !== undefined; id = peers.shift()) {
      const stop = new AbortController()
      try {
        const limit = { clock, timeoutMs, signal, what: 'the list of services' }
        const served = await withDeadline(ask(agent, id, stop.signal), limit)
        note(named(id), served)
      } catch (error) {
        stop.abort(error)
        signal?.throwIfAborted()
        unanswered.push({
          ...named(id),
          reason: error instanceof MyelinError ? error.code : 'INTERNAL',
        })
      }
    }
  }
  await Promise.all(Array.from({ length: askingMax }, work))
  const byName = (a: Named, b: Named) => (`${a.name} ${a.agent}` < `${b.name} ${b.agent}` ? -1 : 1)
  const isPartial = mesh?.bounded?.isPartial(topic) === true
  return {
    agents: agents.sort(byName),
    unanswered: unanswered.sort(byName),
    ...(isPartial && { isPartial }),
  }
}

function ownTypes({ fabric }: ServingAgent): string[] {
  const { types } = fabric
  return fabric.handledTypes.filter((type) => types.get(type) && !isFeatureType(types, type))
}

/** Connected peers come first, because they are the cheapest to ask. */
function candidatesOf(agent: ServingAgent, topic: string | undefined): AgentId[] {
  const { fabric, trust, runningMesh: mesh } = agent
  const { access } = agent.security
  const connected = fabric.peers()
  const dark = new Set(connected.filter((one) => one.transport === darkTransportName).map(idOf))
  const addressed = trust.list().filter((one) => fabric.known(one.agent)?.addresses.length)
  const isGone = (id: AgentId) => /^(?:left|failed)$/.test(mesh?.member(id)?.state ?? '')
  const absent = [...(mesh?.callable() ?? []), ...addressed].map(idOf).filter((id) => !isGone(id))
  const all =
    topic === undefined
      ? [...connected.map(idOf), ...absent]
      : (mesh?.callable(topic) ?? []).map(idOf)
  const mayBeAsked = (id: AgentId) => {
    const roles = access.judge.storedRoles(id)
    const forecast =
      roles === undefined || allows(access.guard.rules.policy, roles, 'receives', typeName)
    return fabric.audience.includes(id, { type: typeName }) ?? forecast
  }
  return [...new Set(all)].filter(
    (id) => !fabric.hiding.hides(id) && !dark.has(id) && mayBeAsked(id),
  )
}

/** Keeps of the answer what this agent can call: its own rules count too, and what the mesh knows. */
async function ask(
  { fabric, runningMesh: mesh }: ServingAgent,
  id: AgentId,
  signal: AbortSignal,
): Promise<Served> {
  const answer = await fabric.request(id, typeName, { types: [], topics: [] }, { signal })
  if (answer.type !== typeName)
    throw new MyelinError('FABRIC_PAYLOAD', 'the answer has another type')
  const claimed = answer.payload as Served
  const may = (type: string, about: string) =>
    fabric.audience.includes(id, { type, about }) === true
  const types = claimed.types.filter(
    (type) => !isFeatureType(fabric.types, type) && fabric.audience.addresses(id, type),
  )
  const topics = claimed.topics.filter(
    (topic) =>
      mesh?.subscribes(id, topic) && types.some((type) => may(type, resourceOfTopic(topic))),
  )
  return servedOf(
    types,
    topics.map((topic) => ({ topic, type: undefined })),
  )
}

function idOf({ agent }: { readonly agent: AgentId }): AgentId {
  return agent
}
