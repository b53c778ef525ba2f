// What callers and dark domains of one process share. It is loaded when the first of them needs it.

import type { Clock, Logger, Random } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Circuits } from '@myelin/onion/routes'
import {
  offerBy,
  type RelayAgent,
  type RelayHost,
  relayAgents,
  relayOf,
} from '@myelin/onion/routes'
import { isLiving } from '@myelin/overlay/basics'
import { DarkCaller } from './dark-caller.ts'
import { DarkService, type DarkServiceParts } from './dark-service.ts'
import { DescriptorDirectory } from './descriptor-directory.ts'

export interface DarkNetworkParts {
  readonly onion: { readonly circuits: Pick<Circuits, 'build'> }
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly hops: number
  readonly rotateMs: number
  readonly idleMs: number
  readonly delayMs: number
  agent(): RelayHost
}

type OwnParts = 'callerKeys' | 'called' | 'clockWindowMs' | 'publicKey' | 'seed'

export class DarkNetwork {
  readonly directory: DescriptorDirectory
  readonly caller: DarkCaller
  readonly #parts: DarkNetworkParts

  constructor(parts: DarkNetworkParts) {
    this.#parts = parts
    const common = { ...parts, circuits: parts.onion.circuits, ...this.#mesh() }
    this.directory = new DescriptorDirectory(common)
    this.caller = new DarkCaller({ ...common, directory: this.directory })
  }

  /** Lets a domain be called over the routes of this agent. */
  serve(own: Pick<DarkServiceParts, OwnParts>): DarkService {
    const { onion, agent, random } = this.#parts
    const host = agent().fabric.id
    const mesh = this.#mesh()
    return new DarkService({
      ...this.#parts,
      ...own,
      ...mesh,
      host,
      circuits: onion.circuits,
      directory: this.directory,
      candidates: () => 1 + (agent().mesh?.members() ?? []).filter(isLiving).length,
      relays: async () => {
        const others = await relayAgents(agent(), { service: 'onion' }, random)
        const self = await mesh.relayOf(host)
        return self === undefined ? others : [...others, self]
      },
    })
  }

  /** Domains and callers have to agree on who is there, so only members of the mesh count that carry routes. */
  #mesh() {
    const members = (): readonly AgentId[] => {
      const host = this.#parts.agent()
      const present = (host.mesh?.members() ?? []).filter(isLiving)
      const all = [host.fabric.id, ...present.map(({ agent }) => agent)]
      return all.filter((agent) => offerBy(host, agent)?.onion !== false)
    }
    const find = async (agent: AgentId): Promise<RelayAgent | undefined> =>
      members().includes(agent) ? await relayOf(this.#parts.agent(), agent) : undefined
    const isSuspect = (agent: AgentId): boolean =>
      this.#parts.agent().mesh?.member(agent)?.state === 'suspect'
    return { members, isSuspect, relayOf: find }
  }
}
