// The bytes of a session within an onion route, at the caller.

import { concatBytes } from '@myelin/base'
import type { TunnelBase } from '@myelin/fabric'
import type { OnionCircuit } from './onion-circuit.ts'

const nothing = new Uint8Array(0)

export class OnionStream implements TunnelBase {
  readonly #circuit: OnionCircuit
  /** Directions that have ended. */
  readonly #sides = new Set<'here' | 'there'>()
  /** Less than a cell. It waits for the further writes of this turn, because a cell is padded. */
  #rest: Uint8Array = nothing
  #hasRoom = true

  constructor(circuit: OnionCircuit) {
    this.#circuit = circuit
  }

  get queuedBytes(): number {
    return this.#circuit.stream.queuedBytes
  }

  write(bytes: Uint8Array): boolean {
    const most = this.#circuit.route.dataBytes
    if (this.#rest.length === 0) queueMicrotask(() => this.#flush())
    let rest = concatBytes(this.#rest, bytes)
    for (; rest.length >= most; rest = rest.subarray(most)) this.#send(rest.subarray(0, most))
    this.#rest = rest
    return this.#hasRoom
  }

  drained(): Promise<void> {
    return this.#circuit.stream.drained()
  }

  finish(): void {
    this.#flush()
    this.#circuit.send({ kind: 'end', data: nothing })
    this.#ended('here')
  }

  reset(code?: number): void {
    this.#circuit.stream.reset(code)
  }

  stop(code?: number): void {
    this.#circuit.stream.stop(code)
  }

  closed(): Promise<void> {
    return this.#circuit.stream.closed()
  }

  /** Returns undefined at the end. */
  async next(): Promise<Uint8Array | undefined> {
    for (;;) {
      const command = await this.#circuit.receive()
      if (command === undefined) throw new Error('the onion route broke')
      if (command.kind === 'data') return command.data
      if (command.kind === 'end') {
        this.#ended('there')
        return undefined
      }
    }
  }

  #send(data: Uint8Array): void {
    this.#hasRoom = this.#circuit.send({ kind: 'data', data })
  }

  #flush(): void {
    try {
      if (this.#rest.length > 0) this.#send(this.#rest)
    } catch {
      // The reader learns that the route has ended.
      this.#circuit.cut()
    }
    this.#rest = nothing
  }

  /** The route ends with both directions. */
  #ended(side: 'here' | 'there'): void {
    this.#sides.add(side)
    if (this.#sides.size === 2) this.#circuit.stream.finish()
  }
}
