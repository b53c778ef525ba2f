// An agent's part in the mixes: other agents hold each packet back for a random time, so that even someone who
// watches the whole network cannot tell whose mail arrives where. This file joins the parts.

import { describeError, emptyBytes } from '@myelin/base'
import { checkOptions, is } from '@myelin/base/options'
import type { PeerTarget } from '@myelin/fabric'
import { type HealthLine, registerBytes } from '@myelin/feature'
import { type AgentId, agentIdOf, type MailKeys } from '@myelin/identity'
import { settlingMs } from '@myelin/onion/routes'
import type { MixRun } from '../mix-node.ts'
import { MessageParts, mixMessageIdBytes } from '../parts.ts'
import { mixDelayMs } from '../sender.ts'
import { MixArrivals } from './mix-arrivals.ts'
import { MixAudit, type MixAuditResult, probeBytes } from './mix-audit.ts'
import { MixDelays } from './mix-delays.ts'
import { MixDirectory, type MixDirectoryParts } from './mix-directory.ts'
import { layerMixesMin, mixHealth } from './mix-health.ts'
import { type MixCounts, MixIntake, type MixIntakeParts } from './mix-intake.ts'
import { answerBytes, MixMail, type MixMailParts } from './mix-mail.ts'
import { MixOutbox } from './mix-outbox.ts'
import { MixPaths, type MixPathsParts, type MixState, mixesOnPath } from './mix-paths.ts'
import { MixProviders, type MixProvidersParts } from './mix-providers.ts'
import {
  type AnonymousHandler,
  type AnonymousRequestOptions,
  MixRequests,
  requestMark,
} from './mix-requests.ts'
import { delaysType, packetType } from './names.ts'

export interface AgentMixParts
  extends Omit<MixMailParts, 'arrivals' | 'outbox' | 'paths' | 'providers'>,
    Pick<MixDirectoryParts, 'authorities' | 'listed'>,
    Pick<MixProvidersParts, 'relay'>,
    Pick<MixIntakeParts, 'peerRate' | 'threads'>,
    Pick<MixPathsParts, 'draw' | 'keyExchange'> {
  readonly mailKeys: MailKeys
  readonly run: MixRun
  readonly mode: 'performance' | 'balanced' | 'strict'
  /** The mean time for which each agent holds back a packet. */
  readonly delayMs: number
  /** The mean time between two packets, whether there is mail or not. 0 for mail only. */
  readonly coverMs: number
  /** Replaces the delays that senders choose. */
  readonly delays: MixDelays | undefined
  /** Called before the program begins to answer anonymous requests. It may refuse by throwing. */
  onService?(): void
}

export interface MixStatus extends MixCounts {
  /** Own packets that wait for their turn. */
  readonly waiting: number
  /** The mixes that this agent can use, with its loops of the last half hour. */
  readonly mixes: readonly MixState[]
}

/** With `drawsDelays`, the agent draws the delays of packets instead of taking those of their senders. */
export async function openAgentMix({
  drawsDelays,
  ...parts
}: Omit<AgentMixParts, 'delays'> & { readonly drawsDelays: boolean }): Promise<AgentMix> {
  if (!drawsDelays) return new AgentMix({ ...parts, delays: undefined })
  const { clock, random } = parts
  const meanMs = Math.round(mixDelayMs(parts))
  const { proveVrf: prove } = await import('@myelin/crypto/vrf')
  return new AgentMix({ ...parts, delays: new MixDelays({ clock, random, meanMs, prove }) })
}

export class AgentMix implements Disposable {
  readonly #parts: AgentMixParts
  readonly #open = new DisposableStack()
  readonly #messages = new MessageParts()
  readonly #arrivals: MixArrivals
  readonly #paths: MixPaths
  readonly #outbox: MixOutbox
  readonly #mail: MixMail
  readonly #requests: MixRequests
  readonly #intake: MixIntake
  readonly #audit: MixAudit
  readonly #directory: MixDirectory
  readonly #openedMs: number

  constructor(parts: AgentMixParts) {
    this.#parts = parts
    const { agent, clock, logger, delays } = parts
    const { fabric } = agent
    const open = this.#open
    for (const type of [packetType, delaysType]) registerBytes(fabric, type)
    const forward = (to: AgentId, packet: Uint8Array) => this.#forward(to, packet)
    const meanMs = mixDelayMs(parts)
    const arrivals = open.use(new MixArrivals(clock))
    const directory = open.use(new MixDirectory(parts))
    const paths = new MixPaths({ ...parts, directory, meanMs })
    const isAnyFar = (all: readonly AgentId[]) =>
      all.some((one) => fabric.sessionsWith(one)[0]?.outageMs)
    const outbox = open.use(new MixOutbox({ ...parts, paths, arrivals, meanMs, forward, isAnyFar }))
    const needed = layerMixesMin * mixesOnPath
    const listed = new Set(parts.listed).size
    if (listed > 0 && listed < needed) logger.log('warn', 'mix-list-short', { listed, needed })
    this.#directory = directory
    this.#openedMs = clock.monotonicMs()
    this.#arrivals = arrivals
    this.#paths = paths
    this.#outbox = outbox
    this.#requests = open.use(new MixRequests({ ...parts, paths, outbox }))
    const providers = new MixProviders({ ...parts, paths, requests: this.#requests })
    this.#mail = open.use(new MixMail({ ...parts, paths, outbox, arrivals, providers }))
    this.#requests.handle('echo', (payload) => payload)
    this.#audit = new MixAudit({ ...parts, arrivals, self: () => paths.self, post: forward })
    const lost = (error: unknown) =>
      logger.log('debug', 'mix-mail-lost', { reason: describeError(error) })
    const intake = new MixIntake({
      ...parts,
      ...(delays && { drawDelay: (tag, madeMs) => delays.draw(tag, madeMs) }),
      send: (to, packet) => forward(agentIdOf(to), packet),
      receive: (data) => void this.#receive(data).catch(lost),
      receiveReply: (tag, data) => this.#requests.receiveReply(tag, data),
    })
    this.#intake = open.use(intake)
    open.use(
      fabric.handle(packetType, ({ from, payload }) => intake.take(payload as Uint8Array, from)),
    )
    open.use(
      fabric.handle(
        delaysType,
        ({ payload }) => delays?.answer(payload as Uint8Array) ?? emptyBytes,
      ),
    )
    if (delays !== undefined) open.use(delays)
  }

  /** Static, because programs read `agent.health()`. */
  static healthOf(mix: AgentMix): readonly HealthLine[] {
    const { agent, clock, mode, coverMs } = mix.#parts
    const { layers } = mix.#directory
    const { forwarded, mixes } = mix.status
    const isWanted = mode !== 'performance' || coverMs > 0
    return mixHealth({
      isWanted,
      mixes,
      layers,
      obstacle: mix.#paths.obstacleTo(),
      isSettled: clock.monotonicMs() - mix.#openedMs >= settlingMs,
      isUsed: isWanted || layers !== undefined || forwarded > 0,
      waiting: agent.fabric.mailbox.obstaclesOn('mix'),
    })
  }

  /** What this agent has done with the packets of others, and what it knows of their mixes. */
  get status(): MixStatus {
    return { ...this.#intake.counts, waiting: this.#outbox.waiting, mixes: this.#paths.states }
  }

  /**
   * Asks a service of another member, which does not learn who asks. The request is sent again until there is an
   * answer, five times in all. Throws `NODE_PEER` if there is none, or if the service has failed.
   */
  async request(
    to: PeerTarget,
    service: string,
    payload: Uint8Array,
    options: AnonymousRequestOptions = {},
  ): Promise<Uint8Array> {
    checkOptions('mix.request', options, { answerBytesMax: is.number, signal: is.signal })
    const { fabric } = this.#parts.agent
    await fabric.targets.whenResolved(to, { signal: options?.signal, path: 'mix' })
    const peer = fabric.resolve(to)
    return await this.#requests.request({ peer, service, payload }, options)
  }

  /**
   * Answers requests through mixes, until disposed. Roles do not apply, as the sender is not known: every member can
   * ask. The service `echo` is there from the start.
   */
  handle(service: string, handler: AnonymousHandler): Disposable {
    this.#parts.onService?.()
    return this.#requests.handle(service, handler)
  }

  /** Sends loops through the mixes, to find those that drop packets. Resolves when all are back or lost. */
  async probe(): Promise<MixStatus> {
    await this.#outbox.probe(this.#paths.usable())
    return this.status
  }

  /**
   * Checks that a member of the mesh holds back packets for as long as it has drawn (`mix.drawsDelays`). Throws
   * `NODE_PEER` if it does not draw delays, or cannot prove them.
   */
  async audit(peer: AgentId): Promise<MixAuditResult> {
    return await this.#audit.run(peer)
  }

  [Symbol.dispose](): void {
    this.#open.dispose()
  }

  #forward(to: AgentId, packet: Uint8Array): void {
    const { agent, logger } = this.#parts
    agent.fabric.send(to, packetType, packet).catch((error) => {
      // Its sender sends it again.
      logger.log('debug', 'mix-packet-lost', { reason: describeError(error) })
    })
  }

  async #receive(data: Uint8Array): Promise<void> {
    if (data.length === probeBytes || data.length === answerBytes)
      this.#arrivals.take(data.subarray(0, mixMessageIdBytes))
    const taken = data.length <= answerBytes ? undefined : this.#messages.take(data)
    if (taken === undefined) return
    if (taken.message[0] === requestMark) await this.#requests.receive(taken.message)
    else await this.#mail.receive(taken)
  }
}
