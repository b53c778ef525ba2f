// Chooses the mixes that a packet passes. Mail avoids those that drop packets. Loops pass all, so that a mix which
// works again is used again.

import type { Clock, Random } from '@myelin/base'
import { type AgentId, type MailKeys, publicKeyOf } from '@myelin/identity'
import { exponential } from '@myelin/onion'
import type { HopDraw } from '@myelin/onion/routes'
import {
  offerBy,
  presentAgents,
  type RelayAgent,
  type RelayHost,
  relayAgents,
  relayOf,
} from '@myelin/onion/routes'
import type { MixHop } from '../header.ts'
import { type LoopCounts, LoopRecord } from '../loop-record.ts'
import { curvePackets, hybridPackets, type PacketKind } from '../packet-kind.ts'
import { sphinxPackets } from '../sphinx-packets.ts'

/** Agents that a packet passes on its way. */
export const mixesOnPath = 3
/** Of all mixes, the part that may be avoided. More would let mixes that blame others narrow the choice to themselves. */
const avoidedShareMax = 1 / 3
/** How long a verdict on the mixes is used, unless a loop is lost. */
const verdictMs = 10_000

export interface MixPathsParts {
  readonly agent: RelayHost
  readonly mailKeys: Pick<MailKeys, 'current'>
  readonly draw: Pick<HopDraw, 'among'>
  readonly directory: { readonly layers: readonly (readonly AgentId[])[] | undefined }
  readonly clock: Clock
  readonly random: Random
  readonly keyExchange: 'hybrid' | 'x25519' | 'sphinx'
  /** The mean time for which each agent holds back a packet. */
  readonly meanMs: number
}

/** Where a packet ends. */
export type MixEnd = Omit<RelayAgent, 'group'>

export interface MixState extends LoopCounts {
  readonly agent: AgentId
  /** Whether mail takes other mixes, because loops through this one are lost. */
  readonly isAvoided: boolean
  /** Its place on all paths, from 1. Only with the setting `mix.authorities`. */
  readonly layer?: number
}

export class MixPaths {
  readonly #parts: MixPathsParts
  readonly #loops = new LoopRecord<AgentId>()
  #verdict: { readonly atMs: number; readonly avoided: readonly AgentId[] } | undefined

  constructor(parts: MixPathsParts) {
    this.#parts = parts
  }

  get self(): MixEnd {
    const { agent, mailKeys } = this.#parts
    const { id } = agent.fabric
    return { agent: id, sealKey: mailKeys.current.publicKey, run: offerBy(agent, id)?.run }
  }

  get states(): readonly MixState[] {
    const nowMs = this.#parts.clock.monotonicMs()
    const avoided = this.#avoided()
    return this.usable().map((agent) => {
      const layer =
        1 + (this.#parts.directory.layers?.findIndex((one) => one.includes(agent)) ?? -1)
      const state = { ...this.#loops.countsOf(agent, nowMs), isAvoided: avoided.includes(agent) }
      return { agent, ...state, ...(layer > 0 && { layer }) }
    })
  }

  present(without?: AgentId): readonly AgentId[] {
    const { agent, keyExchange } = this.#parts
    const all = presentAgents(agent, { service: 'mix', without })
    if (keyExchange === 'sphinx') return all.filter((id) => offerBy(agent, id)?.sphinx)
    return keyExchange === 'hybrid' ? all : all.filter((id) => offerBy(agent, id) !== undefined)
  }

  /** Of these, the agents that paths may pass. */
  usable(without?: AgentId): readonly AgentId[] {
    const listed = this.#parts.directory.layers?.flat()
    return this.present(without).filter((agent) => listed?.includes(agent) ?? true)
  }

  /** Returns why there is no path to another agent, or this one; undefined if there is one. */
  obstacleTo(other?: AgentId): string | undefined {
    const present = this.present(other)
    if (present.length < mixesOnPath) return tooFewMixes
    const { layers = [] } = this.#parts.directory
    const empty = layers.findIndex((layer) => !layer.some((agent) => present.includes(agent)))
    if (empty === -1) return undefined
    const ends = [this.#parts.agent.fabric.id, other]
    const { length } = layers[empty] ?? []
    if (length > 0 && layers[empty]?.every((agent) => ends.includes(agent)))
      return `layer ${empty + 1} has no other mix than the ends of the path; the authorities have to list at least nine`
    return `layer ${empty + 1} has no other mix that is there and that most of mix.authorities have signed`
  }

  /** The agents that are there, with their keys. All that are missing are asked for at once, so that none stands out. */
  async all(): Promise<readonly RelayAgent[]> {
    const found = await relayAgents(this.#parts.agent, { service: 'mix' }, this.#parts.random)
    const present = new Set(this.present())
    return found.filter(({ agent }) => present.has(agent))
  }

  /** Returns undefined if no key of the agent is known. */
  async endAt(other: AgentId): Promise<MixEnd | undefined> {
    const mix = (await this.all()).find(({ agent }) => agent === other)
    // A question for the record of this one agent would show to whom the packet goes.
    const { agent } = this.#parts
    return mix ?? (await relayOf(agent, other, agent.fabric.hiding.storedRecord(other)))
  }

  /** The agent may have started again since. */
  renewed(end: MixEnd): MixEnd {
    return end.run === undefined
      ? end
      : { ...end, run: offerBy(this.#parts.agent, end.agent)?.run ?? end.run }
  }

  /** An agent that does not know the chosen kind gets hybrid packets, which all know. */
  kindFor(end: MixEnd): PacketKind {
    const { agent, keyExchange } = this.#parts
    if (keyExchange === 'sphinx' && offerBy(agent, end.agent)?.sphinx) return sphinxPackets
    return keyExchange === 'x25519' && end.run !== undefined ? curvePackets : hybridPackets
  }

  /** The mixes between this agent and another, in either direction. Rejects if there are too few. */
  async between(other: AgentId): Promise<readonly RelayAgent[]> {
    const { draw, directory } = this.#parts
    const mixes = (await this.all()).filter(({ agent }) => agent !== other)
    const path =
      directory.layers === undefined
        ? await draw.among(this.#working(mixes, mixesOnPath), { count: mixesOnPath, to: other })
        : await this.#byLayers(mixes, other, (layer) => this.#working(layer, 1))
    if (path.length < mixesOnPath) throw new Error(this.obstacleTo(other) ?? tooFewMixes)
    return path
  }

  /** The mixes of a loop, with `through` among them. Undefined if there are too few. */
  async forLoop(through?: AgentId): Promise<readonly RelayAgent[] | undefined> {
    const { draw, random } = this.#parts
    const all = await this.all()
    if (all.length < mixesOnPath) return undefined
    if (this.#parts.directory.layers !== undefined) {
      const path = await this.#byLayers(all, undefined, (layer) => {
        const wanted = layer.filter(({ agent }) => agent === through)
        return wanted.length > 0 ? wanted : layer
      })
      return path.length < mixesOnPath ? undefined : path
    }
    const fixed = all.filter(({ agent }) => agent === through)
    const others = all.filter(({ agent }) => agent !== through)
    const drawn = await draw.among(others, { count: mixesOnPath - fixed.length, fixed })
    // A mix that is always at one place would know the loops that are meant for it.
    return drawn.toSpliced((random.fill(new Uint8Array(1))[0] as number) % mixesOnPath, 0, ...fixed)
  }

  /** Draws the delays. */
  hopsOf(path: readonly MixEnd[]): readonly MixHop[] {
    const { meanMs, random } = this.#parts
    return path.map(({ agent, sealKey, run }) => {
      const delayMs = Math.round(exponential(meanMs, random))
      return { agent: publicKeyOf(agent), sealKey, run, delayMs }
    })
  }

  looped(mixes: readonly RelayAgent[], isLost: boolean): void {
    const agents = mixes.map(({ agent }) => agent)
    this.#loops.add(agents, isLost, this.#parts.clock.monotonicMs())
    if (isLost) this.#verdict = undefined
  }

  /** One mix of each layer that has any, from those that `narrow` leaves of it. */
  async #byLayers(
    mixes: readonly RelayAgent[],
    to: AgentId | undefined,
    narrow: (layer: readonly RelayAgent[]) => readonly RelayAgent[],
  ): Promise<readonly RelayAgent[]> {
    const { draw, directory } = this.#parts
    const path: RelayAgent[] = []
    for (const layer of directory.layers ?? []) {
      const open = narrow(mixes.filter(({ agent }) => layer.includes(agent)))
      path.push(...(await draw.among(open, { count: 1, fixed: path, to })))
    }
    return path
  }

  /** Leaves out the mixes that drop packets, as long as `count` remain. */
  #working(all: readonly RelayAgent[], count: number): readonly RelayAgent[] {
    let mixes = all
    for (const avoided of this.#avoided())
      if (mixes.length > count) mixes = mixes.filter(({ agent }) => agent !== avoided)
    return mixes
  }

  #avoided(): readonly AgentId[] {
    const atMs = this.#parts.clock.monotonicMs()
    if (this.#verdict === undefined || atMs - this.#verdict.atMs >= verdictMs) {
      const present = this.usable()
      const most = Math.floor(present.length * avoidedShareMax)
      this.#verdict = { atMs, avoided: this.#loops.droppers(present, atMs).slice(0, most) }
    }
    return this.#verdict.avoided
  }
}

const tooFewMixes = `mixes need ${mixesOnPath} other agents that are there`
