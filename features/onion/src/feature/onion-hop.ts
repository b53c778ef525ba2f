// One onion route of others at this agent, which knows the agents before and after it, and nothing else.

import type { Clock, Random } from '@myelin/base'
import { type Agent, encodeTunnelHead, TunnelReader } from '@myelin/fabric'
import { type AgentId, agentIdOf } from '@myelin/identity'
import type { SessionStream } from '@myelin/session'
import {
  type Command,
  type CommandKind,
  dataBytesAt,
  decodeCommand,
  encodeCommand,
} from '../command.ts'
import { type HopTerms, hopAnswerBytes } from '../hop-keys.ts'
import { contentBytesAt, type HopLayers, padBytes, padCell } from '../layer.ts'
import { cellBytes } from '../limits.ts'
import type { RouteEnd, RoutePlace } from '../route-end.ts'
import { onionStreamType } from './hidden-peers.ts'
import { CellWriter } from './onion-cells.ts'

const tunnelType = 'tunnel'
/** The type of the streams in which the last agent of a route brings a visitor. The answer is that of a tunnel. */
export const visitStreamType = 'onion-visit'
export const visitAccepted = Uint8Array.of(1)
const publicKeyBytes = 32
/**
 * A route is what its caller pays for with its allowance, so it is good for one call of another agent, one
 * announcement, or the parts of one descriptor.
 */
const wishesMax = 16
const onlyWishes: readonly CommandKind[] = ['extend', 'connect', 'visit', 'introduce']

export interface OnionHopParts {
  readonly agent: Pick<Agent, 'id' | 'stream'>
  readonly clock: Clock
  readonly random: Random
  /** Where dark domains and their callers meet. It is loaded when the first of them comes. */
  place(): Promise<RoutePlace>
  /** Returns false if too many routes lead from the agent before to this one. Otherwise this route counts. */
  mayExtend(to: AgentId): boolean
  /** Whether this agent would first have to build a route of its own to reach another. */
  needsRoute(to: AgentId): boolean
}

/** The side of the route from which the cells of its caller come. */
export interface Before {
  readonly stream: SessionStream
  readonly reader: TunnelReader
  readonly terms: HopTerms
}

/** What is behind this agent. */
interface Next {
  pass(cell: Uint8Array): Promise<void>
  finish(): void
  cut(): void
}

export class OnionHop implements RouteEnd {
  readonly dataBytes: number
  readonly #parts: OnionHopParts
  readonly #before: Before
  readonly #layers: HopLayers
  readonly #back: CellWriter
  #next: Next | undefined
  /** To the destination, if this agent is the last one. */
  #tunnel: SessionStream | undefined
  #place: RoutePlace | undefined
  #wishes = 0

  constructor(parts: OnionHopParts, before: Before, layers: HopLayers) {
    this.#parts = parts
    this.#before = before
    this.#layers = layers
    this.#back = this.#writerFor(before.stream)
    this.dataBytes = dataBytesAt(before.terms.place)
  }

  async run(): Promise<void> {
    const { reader } = this.#before
    try {
      for (;;) {
        const cell = await reader.take(cellBytes)
        if (cell.length < cellBytes) break
        const opened = this.#layers.forward.open(cell)
        if (opened === undefined) throw new Error('a cell was changed')
        if (!opened.isHere) await this.#next?.pass(opened.content)
        else await this.#obey(decodeCommand(opened.content))
      }
      this.#next?.finish()
      this.#tunnel?.finish()
      this.#back.finish()
    } catch (error) {
      this.#next?.cut()
      if (this.#tunnel !== undefined) cut(this.#tunnel)
      throw error
    } finally {
      this.#place?.left(this)
    }
  }

  async answer(command: Command): Promise<void> {
    const content = encodeCommand(command, this.#before.terms.place)
    await this.#back.write(this.#layers.backward.seal({ isHere: true, content }))
  }

  join(other: RouteEnd): void {
    if (!(other instanceof OnionHop)) throw new Error('only routes of one agent can be joined')
    this.#next = {
      pass: (cell) => other.#bring(cell),
      finish: () => other.#back.finish(),
      cut: () => other.cut(),
    }
  }

  cut(): void {
    cut(this.#before.stream)
  }

  async #obey(command: Command | undefined): Promise<void> {
    if (command === undefined) throw new Error('a command is malformed')
    const { kind, data } = command
    if (kind === 'data') {
      if (this.#tunnel?.write(data.slice()) === false) await this.#tunnel.drained()
    } else if (kind === 'end') this.#tunnel?.finish()
    else if (kind !== 'drop') {
      if (this.#wishes >= wishesMax) throw new Error('the caller has asked for too much')
      this.#wishes += onlyWishes.includes(kind) ? wishesMax : 1
      const isTaken = this.#next !== undefined || this.#tunnel !== undefined
      const done = isTaken ? Promise.reject(new Error('taken')) : this.#open(command)
      await done.catch(() => this.answer({ kind: 'failed', data: new Uint8Array(0) }))
    }
  }

  async #open(command: Command): Promise<void> {
    const { kind, data } = command
    if (kind !== 'extend' && kind !== 'connect' && kind !== 'visit') {
      this.#place ??= await this.#parts.place()
      return await this.#place.obey(command, this)
    }
    const to = agentIdOf(data.subarray(0, publicKeyBytes))
    // That route may lead through the caller, and wait for this one.
    if (this.#parts.needsRoute(to)) throw new Error('the next agent is hidden')
    if (kind === 'extend') await this.#extend(to, data.subarray(publicKeyBytes))
    else await this.#connect(to, kind === 'visit')
  }

  async #extend(to: AgentId, request: Uint8Array): Promise<void> {
    const { agent, random } = this.#parts
    if (!this.#parts.mayExtend(to)) throw new Error('too many routes')
    const stream = await agent.stream(to, onionStreamType)
    stream.write(padCell(request, random))
    const reader = new TunnelReader(stream)
    const cell = await this.#answerOf(
      stream,
      reader.take(cellBytes),
      (cell) => cell.length === cellBytes,
    )
    const answer = cell.slice(0, hopAnswerBytes)
    const cells = this.#writerFor(stream)
    this.#next = {
      pass: (cell) => cells.write(cell),
      finish: () => cells.finish(),
      cut: () => cut(stream),
    }
    await this.answer({ kind: 'extended', data: answer })
    void this.#bringBack(reader)
  }

  async #connect(to: AgentId, isVisit: boolean): Promise<void> {
    const stream = await this.#parts.agent.stream(to, isVisit ? visitStreamType : tunnelType)
    if (!isVisit) stream.write(encodeTunnelHead({ to, hops: 0 }))
    const reader = new TunnelReader(stream)
    await this.#answerOf(stream, reader.isAccepted(), (isAccepted) => isAccepted)
    this.#tunnel = stream
    await this.answer({ kind: 'connected', data: new Uint8Array(0) })
    void this.#bringData(reader)
  }

  /** Ends `stream` unless its answer is good. A next agent that is silent must not keep a route that its caller has left. */
  async #answerOf<Answer>(
    stream: SessionStream,
    coming: Promise<Answer>,
    isGood: (answer: Answer) => boolean,
  ): Promise<Answer> {
    const left = this.#before.stream.closed().then(() => undefined)
    const answer = await Promise.race([coming, left]).catch(() => undefined)
    if (answer !== undefined && isGood(answer)) return answer
    cut(stream)
    throw new Error('the next agent has not answered')
  }

  /** Adds a layer to a cell that is on its way to the caller. */
  async #bring(cell: Uint8Array): Promise<void> {
    const content = padBytes(cell, contentBytesAt(this.#before.terms.place), this.#parts.random)
    await this.#back.write(this.#layers.backward.seal({ isHere: false, content }))
  }

  async #bringBack(reader: TunnelReader): Promise<void> {
    try {
      for (;;) {
        const cell = await reader.take(cellBytes)
        if (cell.length < cellBytes) break
        await this.#bring(cell)
      }
      this.#back.finish()
    } catch {
      this.cut()
    }
  }

  async #bringData(reader: TunnelReader): Promise<void> {
    const most = this.dataBytes
    try {
      for (let bytes = await reader.next(); bytes !== undefined; bytes = await reader.next())
        for (let at = 0; at < bytes.length; at += most)
          await this.answer({ kind: 'data', data: bytes.subarray(at, at + most) })
      await this.answer({ kind: 'end', data: new Uint8Array(0) })
    } catch {
      this.cut()
    }
  }

  #writerFor(stream: SessionStream): CellWriter {
    const { clock, random } = this.#parts
    return new CellWriter({ stream, clock, random, delayMs: this.#before.terms.delayMs })
  }
}

export function cut(stream: SessionStream): void {
  stream.reset()
  stream.stop()
}
