// One onion route at its caller, as cells in a stream to the first agent.

import type { TunnelReader } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { SessionStream } from '@myelin/session'
import type { Command, CommandKind } from '../command.ts'
import { cellBytes } from '../limits.ts'
import type { OnionRoute } from '../route.ts'

export interface OnionCircuitParts {
  /** To the first agent on the route. */
  readonly stream: SessionStream
  readonly reader: TunnelReader
  readonly route: OnionRoute
  /** Called with each cell, in both directions. */
  readonly used: () => void
  /** Rejects if the answer of the last agent takes too long. */
  inTime<Value>(answer: Promise<Value>): Promise<Value>
}

export class OnionCircuit implements Disposable {
  /** The last agent on the route. */
  last: AgentId
  /** All agents on it, from the first. */
  readonly agents: AgentId[]
  readonly #parts: OnionCircuitParts

  constructor(parts: OnionCircuitParts, last: AgentId) {
    this.#parts = parts
    this.last = last
    this.agents = [last]
  }

  get route(): OnionRoute {
    return this.#parts.route
  }

  get stream(): SessionStream {
    return this.#parts.stream
  }

  /** Returns false if you should wait for room in the stream. */
  send(command: Command): boolean {
    const { stream, route, used } = this.#parts
    used()
    return stream.write(route.seal(command))
  }

  /** Resolves to the next command of an agent on the route; undefined if the route has ended or is broken. */
  async receive(): Promise<Command | undefined> {
    const { reader, route, used } = this.#parts
    const cell = await reader.take(cellBytes)
    used()
    return cell.length < cellBytes ? undefined : route.open(cell)
  }

  /** Sends a wish to the last agent. Resolves with the data of its answer. */
  async ask(command: Command, wanted: CommandKind): Promise<Uint8Array> {
    this.send(command)
    return await this.expect(wanted)
  }

  /** Resolves with the data of the next answer. A route that stays silent is ended. */
  async expect(wanted: CommandKind): Promise<Uint8Array> {
    const answer = await this.#parts.inTime(this.receive()).catch((error) => {
      this.cut()
      throw error
    })
    return dataOf(answer, wanted)
  }

  /** Does the same for as long as it takes. */
  async wait(wanted: CommandKind): Promise<Uint8Array> {
    return dataOf(await this.receive(), wanted)
  }

  /** Ends the route at once. */
  cut(): void {
    this.#parts.stream.reset()
    this.#parts.stream.stop()
  }

  [Symbol.dispose](): void {
    this.cut()
  }
}

function dataOf(answer: Command | undefined, wanted: CommandKind): Uint8Array {
  if (answer?.kind === wanted) return answer.data
  const reason = 'an agent on the route cannot do what was asked'
  throw new Error(answer === undefined ? 'the onion route broke' : reason)
}
