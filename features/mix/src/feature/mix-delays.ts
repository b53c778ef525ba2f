// An agent that draws the delays of its mix, and proves to others that it did not choose them.
//
// request = minute(u32)
// answer  = public key(32) · mean delay in ms(u32) · proof(80); empty if the agent takes the senders' delays

import { ByteReader, ByteWriter, type Clock, emptyBytes, type Random } from '@myelin/base'
import { delayInput, drawnDelay } from '../drawn-delay.ts'

export const delaySuite = 'edwards25519-sha512-ell2'
const minuteMs = 60_000
/** Minutes whose packets may still arrive, before and after now. */
const minutesMax = 11

type Prove = typeof import('@myelin/crypto/vrf').proveVrf
type Drawn = ReturnType<Prove>

export interface MixDelayParts {
  readonly clock: Clock
  readonly random: Random
  readonly meanMs: number
  readonly prove: Prove
}

export class MixDelays implements Disposable {
  readonly #parts: MixDelayParts
  /** Made anew at each start: others ask for the public key before they send. */
  readonly #secret: Uint8Array
  readonly #minutes = new Map<number, Drawn>()

  constructor(parts: MixDelayParts) {
    this.#parts = parts
    this.#secret = parts.random.fill(new Uint8Array(32))
  }

  /** How long a packet is held back. */
  draw(tag: Uint8Array, madeMs: number): number {
    return drawnDelay(this.#drawn(Math.floor(madeMs / minuteMs)).output, tag, this.#parts.meanMs)
  }

  [Symbol.dispose](): void {
    this.#secret.fill(0)
  }

  answer(payload: Uint8Array): Uint8Array {
    const reader = new ByteReader(payload)
    const minute = reader.u32()
    const now = Math.floor(this.#parts.clock.wallMs() / minuteMs)
    if (!reader.isComplete || Math.abs(minute - now) > minutesMax) return emptyBytes
    const { publicKey, proof } = this.#drawn(minute)
    return new ByteWriter(116).put(publicKey).u32(this.#parts.meanMs).put(proof).finish()
  }

  /** A proof takes milliseconds, so there is one a minute, however many ask. */
  #drawn(minute: number): Drawn {
    const known = this.#minutes.get(minute)
    if (known !== undefined) return known
    const made = this.#parts.prove(delaySuite, this.#secret, delayInput(minute * minuteMs))
    for (const old of this.#minutes.keys())
      if (old < minute - 2 * minutesMax) this.#minutes.delete(old)
    this.#minutes.set(minute, made)
    return made
  }
}
