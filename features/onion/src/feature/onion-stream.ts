// The bytes of a session within an onion route, at the caller.

import type { TunnelBase } from '@myelin/fabric'
import type { OnionCircuit } from './onion-circuit.ts'

const nothing = new Uint8Array(0)

export class OnionStream implements TunnelBase {
  readonly #circuit: OnionCircuit
  /** Directions that have ended. */
  readonly #sides = new Set<'here' | 'there'>()

  constructor(circuit: OnionCircuit) {
    this.#circuit = circuit
  }

  get queuedBytes(): number {
    return this.#circuit.stream.queuedBytes
  }

  write(bytes: Uint8Array): boolean {
    const most = this.#circuit.route.dataBytes
    let hasRoom = true
    for (let at = 0; at < bytes.length; at += most)
      hasRoom = this.#circuit.send({ kind: 'data', data: bytes.subarray(at, at + most) })
    return hasRoom
  }

  drained(): Promise<void> {
    return this.#circuit.stream.drained()
  }

  finish(): void {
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

  /** The route ends with both directions. */
  #ended(side: 'here' | 'there'): void {
    this.#sides.add(side)
    if (this.#sides.size === 2) this.#circuit.stream.finish()
  }
}
