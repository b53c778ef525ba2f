// Mail through mixes: other agents hold each packet back for a random time, so that even someone who
// watches the whole network cannot tell whose mail arrives where. The mail itself is encrypted and signed
// as for a relay.

import { type Clock, describeError, emptyBytes, type Logger, type Random } from '@myelin/base'
import { type MailKeeper, type SealedPathParts, sealedPath } from '@myelin/fabric'
import {
  type AgentId,
  agentIdOf,
  inspectSealedMail,
  type MailKeys,
  publicKeyOf,
} from '@myelin/identity'
import {
  createMixPacket,
  exponential,
  MessageParts,
  type MixHop,
  MixNode,
  MixSender,
  mixDelayMs,
  mixMessageIdBytes,
  openMixPacket,
  splitMessage,
  spreadOut,
} from '@myelin/privacy'
import { registerBytes } from '../../control/byte-types.ts'
import { PeerAllowance } from '../peer-allowance.ts'
import {
  presentAgents,
  type RelayAgent,
  type RelayHost,
  relayAgents,
  relayOf,
} from '../relay-agents.ts'
import { MixArrivals } from './mix-arrivals.ts'
import { MixAudit, type MixAuditResult, probeBytes } from './mix-audit.ts'
import { delaysType, MixDelays } from './mix-delays.ts'

const packetType = 'mix-packet'
/** Packets from one peer. */
const packetRate = { perSecond: 200, burst: 1000 }
/** Agents that a packet passes on its way. */
const mixes = 3
/** How often a message is sent until its recipient answers, and how long that may take apart from delays. */
const attemptsMax = 5
/** How much longer each attempt waits than the one before. */
const growth = 1.5
const answerMsMin = 5000
/** The contents of packets that are no part of a message. Others are longer than these. */
const answerBytes = mixMessageIdBytes + 1

export interface AgentMixParts {
  readonly agent: RelayHost
  readonly mailKeys: MailKeys
  readonly signer: SealedPathParts['signer']
  readonly recordOf: SealedPathParts['recordOf']
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** The mean time for which each agent holds back a packet. */
  readonly delayMs: number
  /** The mean time between two packets, whether there is mail or not. 0 for mail only. */
  readonly coverMs: number
  /** Replaces the delays that senders choose. */
  readonly delays: MixDelays | undefined
  /** Takes encrypted mail into the mailbox. */
  take(sealed: Uint8Array): Promise<string | undefined>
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
  readonly #sender: MixSender
  readonly #audit: MixAudit
  readonly #arrivals: MixArrivals
  /** The agents of the last mail, for packets that mean nothing. */
  #known: readonly RelayAgent[] = []

  constructor(parts: AgentMixParts) {
    this.#parts = parts
    const { agent, mailKeys, clock, random, logger, coverMs, delays } = parts
    const { fabric } = agent
    for (const type of [packetType, delaysType]) registerBytes(fabric, type)
    const node = new MixNode({
      clock,
      open: (packet) => openMixPacket(packet, (id) => mailKeys.find(id)),
      ...(delays && { drawDelay: (tag, madeMs) => delays.draw(tag, madeMs) }),
      send: (to, packet) => this.#forward(agentIdOf(to), packet),
      receive: (data) => {
        this.#receive(data).catch((error) => {
          logger.log('debug', 'mix-mail-lost', { reason: describeError(error) })
        })
      },
    })
    node.start()
    const allowance = new PeerAllowance(clock, packetRate)
    this.#open.use(
      fabric.handle(packetType, ({ from, payload }) => {
        if (allowance.take(from)) this.#process(node, from, payload as Uint8Array)
        else logger.log('debug', 'mix-packet-refused', { from, fault: 'mix_rate' })
      }),
    )
    this.#sender = this.#open.use(
      new MixSender({
        ...{ clock, random, coverMs },
        send: (packet) => this.#leave(packet),
        cover: () => this.#cover(),
      }),
    )
    this.#open.use(this.#addPath())
    this.#open.use(
      fabric.handle(
        delaysType,
        ({ payload }) => delays?.answer(payload as Uint8Array) ?? emptyBytes,
      ),
    )
    if (delays !== undefined) this.#open.use(delays)
    this.#arrivals = this.#open.use(new MixArrivals(clock))
    this.#audit = new MixAudit({
      ...{ agent, clock, random, arrivals: this.#arrivals },
      self: () => this.#self(),
      post: (to, packet) => this.#forward(to, packet),
    })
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

  #addPath(): Disposable {
    const { agent, signer, recordOf, clock, random } = this.#parts
    const keeper: MailKeeper = {
      name: 'the mixes',
      keep: async (to, { sealed }) => {
        await this.#post(to, sealed)
        return undefined
      },
    }
    const of = (to: AgentId) => {
      const isPossible = presentAgents(agent, to).length >= mixes
      const reason = `mixes need ${mixes} other agents that are there`
      return isPossible ? { open: [keeper], reason: '' } : { open: [], reason }
    }
    const parts = { name: 'mix', signer, recordOf, clock, random, keepers: { of } } as const
    const receiptMs = () => 2 * growth ** attemptsMax * this.#answerMs()
    return agent.fabric.mailbox.addPath(sealedPath({ ...parts, receiptMs }))
  }

  /** Twice as long as the way there and back takes on average. */
  #answerMs(): number {
    const { coverMs } = this.#parts
    const delaysMs = 2 * (mixes + 1) * mixDelayMs(this.#parts)
    return answerMsMin + 2 * (delaysMs + coverMs * (2 + this.#sender.waiting))
  }

  /** Resolves when the recipient has the message. An agent that fails takes the packets with it that it holds. */
  async #post(to: AgentId, sealed: Uint8Array): Promise<void> {
    const { agent, random } = this.#parts
    const recipient = await relayOf(agent, to)
    const split = splitMessage(sealed, random)
    if (recipient === undefined || split === undefined)
      throw new Error('the mail is too long for mixes, or the recipient has no key')
    // The recipient keeps the parts that have arrived.
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      for (const part of split.parts) await this.#send(recipient, part)
      // A network that is slow gets slower if everything is sent again at once.
      const patienceMs = this.#answerMs() * growth ** attempt
      const answeredMs = await this.#arrivals.wait(split.id, patienceMs)
      if (answeredMs !== undefined) return
    }
    throw new Error('the recipient did not answer through the mixes')
  }

  async #send(recipient: RelayAgent, data: Uint8Array): Promise<void> {
    const { agent, random } = this.#parts
    this.#known = await relayAgents(agent, recipient.agent, random)
    if (this.#known.length < mixes) throw new Error('not enough agents are there')
    const packet = this.#packetFor([...spreadOut(this.#known, mixes), recipient], data)
    if (!this.#sender.send(packet)) throw new Error('too many packets wait')
  }

  /** Begins with the agent to which the packet goes, which `#leave` takes off. */
  #packetFor(path: readonly Omit<RelayAgent, 'group'>[], data: Uint8Array): Uint8Array {
    const { clock, random } = this.#parts
    const meanMs = mixDelayMs(this.#parts)
    const hops = path.map(({ agent, sealKey }): MixHop => {
      const held = Math.round(exponential(meanMs, random))
      return { agent: publicKeyOf(agent), sealKey, delayMs: held }
    })
    const packet = createMixPacket(data, hops, { random, nowMs: clock.wallMs() })
    if (packet === undefined) throw new Error('an agent has an unusable key in its record')
    const addressed = new Uint8Array(32 + packet.length)
    addressed.set(hops[0]?.agent ?? new Uint8Array(32))
    addressed.set(packet, 32)
    return addressed
  }

  /** A packet that comes back to this agent. Nobody else can tell it from mail. */
  #cover(): Uint8Array | undefined {
    const { agent, random } = this.#parts
    void relayAgents(agent, undefined, random).then((found) => {
      this.#known = found
    })
    if (this.#known.length < mixes) return undefined
    return this.#packetFor([...spreadOut(this.#known, mixes), this.#self()], new Uint8Array(0))
  }

  #self(): Omit<RelayAgent, 'group'> {
    const { agent, mailKeys } = this.#parts
    return { agent: agent.fabric.id, sealKey: mailKeys.current.publicKey }
  }

  #leave(addressed: Uint8Array): void {
    this.#forward(agentIdOf(addressed.subarray(0, 32)), addressed.subarray(32))
  }

  #forward(to: AgentId, packet: Uint8Array): void {
    const { agent, logger } = this.#parts
    agent.fabric.send(to, packetType, packet).catch((error) => {
      // The sender's mailbox sends the mail again.
      logger.log('debug', 'mix-packet-lost', { reason: describeError(error) })
    })
  }

  #process(node: MixNode, from: AgentId, payload: Uint8Array): void {
    // The payload's memory belongs to the session.
    const processed = node.processPacket(payload.slice(), from)
    if (!processed.ok)
      this.#parts.logger.log('debug', 'mix-packet-refused', { fault: processed.fault })
  }

  async #receive(data: Uint8Array): Promise<void> {
    const { agent, clock, take, logger } = this.#parts
    if (data.length === probeBytes || data.length === answerBytes)
      this.#arrivals.take(data.subarray(0, mixMessageIdBytes))
    const taken = data.length <= answerBytes ? undefined : this.#messages.take(data)
    if (taken === undefined) return
    const head = inspectSealedMail(taken.message, clock.wallMs())
    const from = head.ok ? agentIdOf(head.value.from) : undefined
    // A receipt that took another path would show whose mail it was.
    if (from !== undefined) agent.fabric.mailbox.answerBy(from, 'mix')
    const fault = await take(taken.message)
    if (fault !== undefined) return logger.log('debug', 'mix-mail-refused', { fault })
    const sender = from && (await relayOf(agent, from))
    const answer = new Uint8Array(answerBytes)
    answer.set(taken.id)
    if (sender !== undefined) await this.#send(sender, answer)
  }
}
