// Where the descriptors of dark domains are: with the members of the mesh whose ids are nearest to the key
// of the day. They are asked over onion routes, so they do not learn who stores or wants a descriptor.

import { type Clock, describeError, type Logger } from '@myelin/base'
import { type AgentId, agentIdOf, publicKeyOf } from '@myelin/identity'
import type { Circuits, RelayAgent } from '@myelin/onion/routes'
import type { DarkName } from '../address.ts'
import { dayKeyOf, periodsAround } from '../day-key.ts'
import { type Descriptor, type DescriptorFault, openDescriptor } from '../descriptor.ts'
import { keepersFirst } from '../descriptor-store.ts'
import { DescriptorParts, splitDescriptor } from '../meeting-place.ts'

export interface DirectoryParts {
  readonly circuits: Pick<Circuits, 'build'>
  readonly clock: Clock
  readonly logger: Logger
  /** The members that are there, with this agent. */
  members(): readonly AgentId[]
  isSuspect(agent: AgentId): boolean
  relayOf(agent: AgentId): Promise<RelayAgent | undefined>
}

export type Found =
  | { readonly ok: true; readonly value: Descriptor }
  | { readonly ok: false; readonly fault: DescriptorFault | 'descriptor_absent' }

interface Search {
  readonly turn?: number
  readonly signal?: AbortSignal | undefined
  /** A member that is not asked. */
  readonly without?: AgentId
}

/** Members that keep a descriptor. */
const keepersMax = 4

export class DescriptorDirectory {
  readonly #parts: DirectoryParts

  constructor(parts: DirectoryParts) {
    this.#parts = parts
  }

  /** The members that keep what is found under a key of the day. */
  keepersOf(key: Uint8Array): readonly AgentId[] {
    const members = this.#parts.members().map((agent) => publicKeyOf(agent))
    return keepersFirst(key, members).slice(0, keepersMax).map(agentIdOf)
  }

  /** Resolves to whether the member keeps the descriptor now. */
  async storeAt(agent: AgentId, bytes: Uint8Array): Promise<boolean> {
    try {
      using circuit = await this.#openTo(agent)
      for (const data of splitDescriptor(bytes, circuit.route.dataBytes))
        circuit.send({ kind: 'store', data })
      await circuit.expect('done')
      return true
    } catch (error) {
      this.#failed('dark-descriptor-not-stored', agent, error)
      return false
    }
  }

  /**
   * Asks one member after another until one has a descriptor that can be read. Each `turn` begins
   * with the next member, because one may have missed the latest descriptor. Suspects come last.
   */
  async find(name: DarkName, { turn = 0, signal, without }: Search = {}): Promise<Found> {
    const { clock, isSuspect } = this.#parts
    const nowMs = clock.wallMs()
    let fault: (Found & { readonly ok: false })['fault'] = 'descriptor_absent'
    for (const period of periodsAround(nowMs)) {
      const key = dayKeyOf(name.publicKey, period)
      const keepers = this.keepersOf(key).filter((agent) => agent !== without)
      const start = turn % keepers.length
      const rotated = [...keepers.slice(start), ...keepers.slice(0, start)]
      for (const agent of rotated.sort((a, b) => Number(isSuspect(a)) - Number(isSuspect(b)))) {
        signal?.throwIfAborted()
        const bytes = await this.#fetchFrom(agent, key)
        if (bytes === undefined) continue
        const opened = openDescriptor(bytes, name, nowMs)
        // The domain itself wants no such caller. Asking on could only find a descriptor from before a revocation,
        // or from after an invitation, which the domain sends again to this member.
        if (opened.ok || opened.fault === 'descriptor_caller') return opened
        fault = opened.fault
      }
    }
    return { ok: false, fault }
  }

  async #fetchFrom(agent: AgentId, key: Uint8Array): Promise<Uint8Array | undefined> {
    try {
      using circuit = await this.#openTo(agent)
      circuit.send({ kind: 'fetch', data: key })
      const parts = new DescriptorParts()
      for (;;) {
        const taken = parts.take(await circuit.expect('store'))
        if (taken !== 'more') return taken
      }
    } catch (error) {
      this.#failed('dark-descriptor-not-found', agent, error)
      return undefined
    }
  }

  async #openTo(agent: AgentId) {
    const { circuits, relayOf } = this.#parts
    const last = await relayOf(agent)
    if (last === undefined) throw new Error('its record is not known')
    return await circuits.build({ last })
  }

  #failed(event: string, agent: AgentId, error: unknown): void {
    this.#parts.logger.log('debug', event, { agent, reason: describeError(error) })
  }
}
