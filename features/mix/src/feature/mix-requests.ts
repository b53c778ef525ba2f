// Requests whose recipient does not learn who asks. They bring reply blocks, of which each carries one packet back.
//
// request = 255(1) · request id(16) · format(1) · service(bytes16) · count(u8) · reply blocks · payload
// answer  = outcome(1) · payload, in parts (parts.ts of @myelin/privacy)
//
// A request that is sent again has the same id and new blocks. Its handler runs once.

import {
  ByteReader,
  ByteWriter,
  type Clock,
  concatBytes,
  hexEncode,
  type Random,
  RecentMap,
  utf8Decode,
  utf8Encode,
  withDeadline,
} from '@myelin/base'
import { NodeError } from '@myelin/feature'
import { type AgentId, agentIdOf } from '@myelin/identity'
import { tooLargeForPath } from '@myelin/mail'
import { curvePackets, hybridPackets, type PacketKind } from '../packet-kind.ts'
import { MessageParts, messageBytesMax, partsFor, splitMessage } from '../parts.ts'
import type { ReplyBlock } from '../reply-block.ts'
import { sphinxPackets } from '../sphinx-packets.ts'
import { attemptsMax, type MixOutbox } from './mix-outbox.ts'
import type { MixEnd, MixPaths } from './mix-paths.ts'

/** Encrypted mail never begins with this. */
export const requestMark = 255
const idBytes = 16
const formats: readonly PacketKind[] = [hybridPackets, curvePackets, sphinxPackets]
const serviceBytesMax = 255
/** Of a request, and of its answer. */
const payloadBytesMax = 32_768
const answerBytesDefault = 1500
/** Answers that are kept for requests that come again: 8 MB at most. */
const answersMax = 256
/** Strangers get no answer while so many packets wait, so that they cannot hold up the agent's own mail. */
const waitingMax = 64
const outcomes = { done: 0, unknown: 1, failed: 2, tooLong: 3 } as const
const complaints: Readonly<Record<number, string>> = {
  [outcomes.unknown]: 'has no such service',
  [outcomes.failed]: 'has failed to handle the request',
  [outcomes.tooLong]: 'has a longer answer than there are reply blocks for; raise answerBytesMax',
}

/** Gets the payload of a request, and nothing about its sender. */
export type AnonymousHandler = (payload: Uint8Array) => Uint8Array | Promise<Uint8Array>

export interface AnonymousRequestOptions {
  /** The longest answer, up to 32,768 bytes; 1,500 by default. The request has a reply block for each of its packets. */
  readonly answerBytesMax?: number | undefined
  readonly signal?: AbortSignal | undefined
}

export interface MixRequestsParts {
  readonly clock: Clock
  readonly random: Random
  readonly paths: MixPaths
  readonly outbox: MixOutbox
}

interface Wish {
  readonly peer: AgentId
  readonly service: string
  readonly payload: Uint8Array
}

interface Question {
  readonly id: Uint8Array
  readonly to: MixEnd
  readonly service: Uint8Array
  readonly payload: Uint8Array
  readonly blocks: number
  /** Takes the data of a packet of the answer. */
  answered(part: Uint8Array): void
  /** The tags of its blocks. */
  readonly tags: string[]
}

export class MixRequests implements Disposable {
  readonly #parts: MixRequestsParts
  readonly #handlers = new Map<string, AnonymousHandler>()
  /** Services whose requests may be as long as mail. */
  readonly #depots = new Set<string>()
  readonly #answers = new RecentMap<string, Promise<readonly Uint8Array[]>>(answersMax)
  /** By tag, the blocks that are out. */
  readonly #blocks = new Map<string, (arrived: Uint8Array) => void>()
  readonly #closing = new AbortController()

  constructor(parts: MixRequestsParts) {
    this.#parts = parts
  }

  handle(service: string, handler: AnonymousHandler): Disposable {
    this.#handlers.set(service, handler)
    return {
      [Symbol.dispose]: () => {
        if (this.#handlers.get(service) === handler) this.#handlers.delete(service)
      },
    }
  }

  /** Does the same for requests that may be as long as mail, for as long as the agent lives. */
  handleDeposits(service: string, handler: AnonymousHandler): void {
    this.#depots.add(service)
    this.handle(service, handler)
  }

  /** Asks a service of `handleDeposits`. */
  async deposit(wish: Wish, signal: AbortSignal): Promise<Uint8Array> {
    return await this.#ask(wish, { signal })
  }

  async request(wish: Wish, options: AnonymousRequestOptions): Promise<Uint8Array> {
    const { payload, service } = wish
    const { answerBytesMax = 0 } = options
    const name = utf8Encode(service)
    const isInRange = (bytes: number) => bytes >= 0 && bytes <= payloadBytesMax
    if (name.length > serviceBytesMax || !isInRange(payload.length) || !isInRange(answerBytesMax)) {
      const message = `a request through mixes and its answer have at most ${payloadBytesMax} bytes, and the name of its service ${serviceBytesMax}`
      throw new NodeError('NODE_PEER', message, { kind: 'usage' })
    }
    return await this.#ask(wish, options)
  }

  async #ask(
    { peer, service, payload }: Wish,
    { answerBytesMax = answerBytesDefault, signal }: AnonymousRequestOptions,
  ): Promise<Uint8Array> {
    const { paths, random } = this.#parts
    const name = utf8Encode(service)
    const to = await paths.endAt(peer)
    if (to === undefined || !paths.present().includes(peer))
      throw new NodeError('NODE_PEER', `${peer} is no member of the mesh that is there and mixes`)
    const obstacle = paths.obstacleTo(peer)
    if (obstacle !== undefined) throw new NodeError('NODE_PEER', obstacle)
    const [parts, answer] = [new MessageParts(), Promise.withResolvers<Uint8Array>()]
    const question: Question = {
      id: random.fill(new Uint8Array(idBytes)),
      to,
      service: name,
      payload,
      tags: [],
      blocks: partsFor(1 + answerBytesMax, paths.kindFor(to).dataBytes),
      answered: (part) => {
        const whole = parts.take(part)
        if (whole !== undefined) answer.resolve(whole.message)
      },
    }
    const ending = AbortSignal.any([this.#closing.signal, ...(signal ? [signal] : [])])
    try {
      const message = await this.#insist(question, answer.promise, ending)
      if (message[0] === outcomes.done) return message.subarray(1)
      const complaint = complaints[message[0] as number] ?? complaints[outcomes.failed]
      throw new NodeError('NODE_PEER', `asked for "${service}", ${peer} ${complaint}`)
    } finally {
      for (const tag of question.tags) this.#blocks.delete(tag)
    }
  }

  /** Takes a packet that was made from a reply block. Each block counts once. */
  receiveReply(tag: Uint8Array, arrived: Uint8Array): void {
    const take = this.#blocks.get(hexEncode(tag))
    this.#blocks.delete(hexEncode(tag))
    take?.(arrived)
  }

  /** Answers a request. One that is malformed is dropped. */
  async receive(message: Uint8Array): Promise<void> {
    const { paths, outbox, random } = this.#parts
    const reader = new ByteReader(message.subarray(1))
    const id = hexEncode(reader.take(idBytes))
    const format = formats[reader.u8()]
    const service = utf8Decode(reader.bytes16())
    if (format === undefined || service === undefined || outbox.waiting >= waitingMax) return
    const blocks = Array.from({ length: reader.u8() }, () => reader.take(format.replyBlockBytes))
    const payload = reader.rest()
    if (!reader.isValid || (payload.length > payloadBytesMax && !this.#depots.has(service))) return
    const partsOf = (answer: Uint8Array) =>
      splitMessage(answer, random, format.dataBytes)?.parts ?? []
    const kept = await this.#answers.take(id, () => this.#run(service, payload).then(partsOf))
    const parts = kept.length > blocks.length ? partsOf(Uint8Array.of(outcomes.tooLong)) : kept
    const mixes = paths.present()
    for (const [i, block] of blocks.slice(0, parts.length).entries()) {
      const reply = format.createReply(parts[i] as Uint8Array, block)
      // A stranger must not make this agent call whom it likes.
      if (reply && mixes.includes(agentIdOf(reply.to))) outbox.pass(reply.to, reply.packet)
    }
  }

  [Symbol.dispose](): void {
    this.#closing.abort(new NodeError('NODE_PEER', 'the agent was closed before the answer came'))
  }

  async #run(service: string, payload: Uint8Array): Promise<Uint8Array> {
    const handler = this.#handlers.get(service)
    if (handler === undefined) return Uint8Array.of(outcomes.unknown)
    try {
      const answer = await handler(payload)
      const isTooLong = answer.length > payloadBytesMax
      if (isTooLong) return Uint8Array.of(outcomes.tooLong)
      return concatBytes(Uint8Array.of(outcomes.done), answer)
    } catch {
      // What went wrong is nothing for a stranger.
      return Uint8Array.of(outcomes.failed)
    }
  }

  async #insist(question: Question, answer: Promise<Uint8Array>, signal: AbortSignal) {
    const { clock, paths, outbox, random } = this.#parts
    const format = paths.kindFor(question.to)
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      const passed: AgentId[] = []
      const encoded = await this.#encode(question, format, passed)
      const split = splitMessage(encoded, random, format.dataBytes)
      if (split === undefined)
        throw tooLargeForPath(
          `mixes carry at most ${messageBytesMax(format.dataBytes)} bytes, with the reply blocks`,
        )
      for (const part of split.parts)
        passed.push(...(await outbox.send(paths.renewed(question.to), part)))
      const timeoutMs = outbox.attemptMs(attempt, split.parts.length + question.blocks, passed)
      const limit = { clock, signal, timeoutMs, what: 'mixes' }
      const found = await withDeadline(answer, limit).catch(() => signal.throwIfAborted())
      if (found !== undefined) return found
      outbox.suspect(passed)
    }
    throw new NodeError('NODE_PEER', `${question.to.agent} did not answer through the mixes`)
  }

  /** Adds the mixes of the new blocks to `passed`. */
  async #encode(question: Question, format: PacketKind, passed: AgentId[]): Promise<Uint8Array> {
    const { clock, random, paths } = this.#parts
    const { id, to, service, payload, blocks } = question
    const writer = new ByteWriter().u8(requestMark).put(id).u8(formats.indexOf(format))
    writer.u16(service.length).put(service).u8(blocks)
    for (let i = 0; i < blocks; i += 1) {
      const mixes = await paths.between(to.agent)
      const hops = paths.hopsOf([...mixes, paths.self])
      const made = format.createReplyBlock(hops, { random, nowMs: clock.wallMs() })
      if (made === undefined) throw new Error('an agent has an unusable key in its record')
      this.#expect(made, question)
      passed.push(...mixes.map(({ agent }) => agent))
      writer.put(made.block)
    }
    return writer.put(payload).finish()
  }

  #expect({ tag, open }: ReplyBlock, { tags, answered }: Question): void {
    tags.push(hexEncode(tag))
    this.#blocks.set(hexEncode(tag), (arrived) => {
      const part = open(arrived)
      if (part !== undefined) answered(part)
    })
  }
}
