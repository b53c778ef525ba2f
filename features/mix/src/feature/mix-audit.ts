// Checks that another agent holds back packets for as long as it has to draw by lot: packets that come back to
// this agent show how long they took, and the proofs of the other one how long they should have.

import { ByteReader, ByteWriter, type Clock, type Random, sleep } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import { type RelayAgent, type RelayHost, relayAgents, relayOf } from '@myelin/onion/routes'
import { delayInput, drawnDelay } from '../drawn-delay.ts'
import { createTaggedPacket } from '../packet.ts'
import type { MixArrivals } from './mix-arrivals.ts'
import { delaySuite } from './mix-delays.ts'
import { delaysType } from './names.ts'

/** Packets for a check. */
const packets = 20
/** The content of such a packet, which no part of a mail has. */
export const probeBytes = 16
const pauseMs = 20
/** Agents that are asked whether they can stand beside the one that is checked. */
const candidatesMax = 6
/** A packet that takes longer than it has to by this much counts as lost. */
const patienceMs = 10_000
/** What timers and clocks may be off. */
const earlyMsMax = 5
/** The way there and back. */
const lateMsMax = 1000

export interface MixAuditResult {
  /** Whether most packets came when they had to. */
  readonly isKept: boolean
  readonly packets: number
  readonly lost: number
  /** The mean delay that the agent has promised. */
  readonly meanMs: number
  /** How much longer than drawn the packets took, by the median: the way there and back. */
  readonly lateMs: number
  /** How much too early the earliest one came. */
  readonly earlyMs: number
}

export interface MixAuditParts {
  readonly agent: RelayHost
  readonly clock: Clock
  readonly random: Random
  readonly arrivals: MixArrivals
  self(): Omit<RelayAgent, 'group'>
  post(to: AgentId, packet: Uint8Array): void
}

interface Draws {
  readonly meanMs: number
  /** By the packet's tag. */
  delayOf(tag: Uint8Array): number
}

export class MixAudit {
  readonly #parts: MixAuditParts

  constructor(parts: MixAuditParts) {
    this.#parts = parts
  }

  /** Throws `NODE_PEER` if the agent does not draw its delays, or cannot prove them. */
  async run(peer: AgentId): Promise<MixAuditResult> {
    const { agent, clock } = this.#parts
    const madeMs = clock.wallMs()
    const checked = await relayOf(agent, peer)
    const draws = await this.#draws(peer, madeMs)
    if (checked === undefined || draws === undefined)
      throw new NodeError('NODE_PEER', 'the agent takes the delays of senders; there is no check')
    const [before, after] = await this.#neighbours(peer, madeMs)
    const path = [before, checked, after].filter((agent) => agent !== undefined)
    const late: Promise<number | undefined>[] = []
    for (let i = 0; i < packets; i += 1) {
      late.push(this.#send(path, path.indexOf(checked), { madeMs, draws }))
      await sleep(clock, pauseMs)
    }
    return resultOf(await Promise.all(late), draws.meanMs)
  }

  /**
   * The key of the function is asked for before there are packets, so it cannot be chosen for them. Resolves with
   * undefined if the agent takes the delays of senders.
   */
  async #draws(peer: AgentId, madeMs: number): Promise<Draws | undefined> {
    const minute = new ByteWriter(4).u32(Math.floor(madeMs / 60_000)).finish()
    const answer = await this.#parts.agent.fabric.request(peer, delaysType, minute)
    const reader = new ByteReader(answer.payload as Uint8Array)
    if (reader.remaining === 0) return undefined
    const [publicKey, meanMs] = [reader.take(32), reader.u32()]
    const { verifyVrf } = await import('@myelin/crypto/vrf')
    const output = verifyVrf(delaySuite, publicKey, delayInput(madeMs), reader.rest())
    if (output === undefined)
      throw new NodeError('NODE_PEER', `${peer} has sent a wrong proof of its delays`)
    return { meanMs, delayOf: (tag) => drawnDelay(output, tag, meanMs) }
  }

  /**
   * With others before and after it, the agent cannot tell these packets from those of others. They must not draw
   * delays themselves, as it would be blamed for theirs.
   */
  async #neighbours(peer: AgentId, madeMs: number): Promise<readonly RelayAgent[]> {
    const { agent, random } = this.#parts
    const found: RelayAgent[] = []
    for (const one of (await relayAgents(agent, { service: 'mix', without: peer }, random)).slice(
      0,
      candidatesMax,
    )) {
      const draws = await this.#draws(one.agent, madeMs).catch(() => 'unknown')
      if (draws === undefined) found.push(one)
      if (found.length === 2) break
    }
    return found
  }

  /** Resolves with how much longer the packet took than it had to; undefined if it was lost. */
  async #send(
    path: readonly Omit<RelayAgent, 'group'>[],
    place: number,
    { madeMs, draws }: { readonly madeMs: number; readonly draws: Draws },
  ): Promise<number | undefined> {
    const { clock, random, arrivals, self, post } = this.#parts
    const hops = [...path, self()].map(({ agent, sealKey, run }) => {
      return { agent: publicKeyOf(agent), sealKey, run, delayMs: 0 }
    })
    const probe = random.fill(new Uint8Array(probeBytes))
    const made = createTaggedPacket(probe, hops, { random, nowMs: madeMs })
    const [first] = path
    if (made === undefined || first === undefined) return undefined
    const drawnMs = draws.delayOf(made.tags[place] as Uint8Array)
    const sentMs = clock.monotonicMs()
    post(first.agent, made.packet)
    const arrivedMs = await arrivals.wait(probe, drawnMs + patienceMs)
    return arrivedMs === undefined ? undefined : arrivedMs - sentMs - drawnMs
  }
}

function resultOf(late: readonly (number | undefined)[], meanMs: number): MixAuditResult {
  const arrived = late.filter((one) => one !== undefined).sort((a, b) => a - b)
  const lateMs = arrived[arrived.length >> 1] ?? 0
  const earlyMs = Math.max(0, -(arrived[0] ?? 0))
  const isKept = earlyMs <= earlyMsMax && lateMs <= lateMsMax && arrived.length > late.length / 2
  return {
    isKept,
    packets: late.length,
    lost: late.length - arrived.length,
    meanMs,
    lateMs,
    earlyMs,
  }
}
