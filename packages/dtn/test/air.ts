// Radios on a virtual clock, whose range and losses a test decides.

import { sleep } from '@myelin/base'
import { Ed25519KeyPair } from '@myelin/crypto'
import { SeededRandom, VirtualClock } from '@myelin/testkit'
import { BitChatMesh, type BitChatOptions, type Radio } from '../src/index.ts'

/** As long as Bluetooth takes for a frame. */
const frameMs = 35

export interface Station {
  readonly mesh: BitChatMesh
  readonly key: Uint8Array
  readonly signer: Ed25519KeyPair
  readonly radio: Radio
  /** The payloads that it has taken. */
  readonly taken: Uint8Array[]
}

export class Air {
  readonly clock = new VirtualClock()
  readonly random: SeededRandom
  /** The share of frames that each receiver misses. */
  loss = 0
  /** Stations are numbered in the order of their creation, and form a line by default. */
  hears = (from: number, to: number): boolean => Math.abs(from - to) === 1
  /** All frames that were sent. */
  readonly frames: { readonly from: number; readonly bytes: Uint8Array }[] = []
  readonly #listeners: (((frame: Uint8Array) => void) | undefined)[] = []

  constructor(seed: number) {
    this.random = new SeededRandom(seed)
  }

  radio(): Radio {
    const from = this.#listeners.push(undefined) - 1
    return {
      send: async (bytes) => {
        this.frames.push({ from, bytes })
        await sleep(this.clock, frameMs)
        for (const [to, heard] of this.#listeners.entries())
          if (to !== from && this.hears(from, to) && !this.random.chance(this.loss)) heard?.(bytes)
      },
      listen: (heard) => {
        this.#listeners[from] = heard
        return { [Symbol.dispose]: () => void this.#listeners.splice(from, 1, undefined) }
      },
    }
  }

  station(options: Partial<BitChatOptions> = {}): Station {
    const { clock, random } = this
    const [signer, radio] = [Ed25519KeyPair.generate(random), this.radio()]
    const taken: Uint8Array[] = []
    const take = async (_: Uint8Array, payload: Uint8Array) => taken.push(payload) > 0
    const parts = { signer, radios: [radio], clock, random, admits: () => true, take }
    const mesh = new BitChatMesh({ ...parts, ...options })
    return { mesh, key: signer.publicKey, signer, radio, taken }
  }

  stations(count: number): Station[] {
    return Array.from({ length: count }, () => this.station())
  }

  /** Lets time pass until the condition holds. Throws after `msMax`. */
  async until(isDone: () => boolean, msMax = 300_000): Promise<void> {
    for (let ms = 0; !isDone(); ms += 100) {
      if (ms >= msMax) throw new Error(`not within ${msMax} ms: ${isDone}`)
      await this.clock.advance(100)
    }
  }

  async complete<Value>(work: Promise<Value>): Promise<Value> {
    let isSettled = false
    const settle = () => {
      isSettled = true
    }
    work.then(settle, settle)
    await this.until(() => isSettled)
    return await work
  }
}
