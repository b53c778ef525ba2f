// One layer of encryption around the cells between the caller and one agent on its route.
//
// A cell has 2048 bytes. The agent at place p uses the first 2048 − 17·p of them, and the rest is
// random. What it decrypts begins with a mark: whether the content is for itself, or the cell for the
// next agent. Cells back to the caller get a layer at each agent in the same way.

import { concatBytes, type Random } from '@myelin/base'
import { chacha20Poly1305 } from '@myelin/crypto'
import type { HopKeys } from './hop-keys.ts'
import { cellBytes } from './limits.ts'

const marks = { onward: 0, here: 1 } as const
const layerOverhead = 1 + chacha20Poly1305.tagBytes
const noData = new Uint8Array(0)

export interface OpenedLayer {
  /** Whether the content is for the agent that has opened the layer, or from the one that sealed it. */
  readonly isHere: boolean
  readonly content: Uint8Array
}

/** How many bytes the content of a cell has for the agent at a place. */
export function contentBytesAt(place: number): number {
  return cellBytes - layerOverhead * (place + 1)
}

/** One direction. Cells have to be opened in the order in which they were sealed. */
export class Layer {
  readonly #key: Uint8Array
  readonly #place: number
  readonly #nonce = new Uint8Array(12)
  readonly #counter = new DataView(this.#nonce.buffer)
  #count = 0n

  constructor(key: Uint8Array, place: number) {
    this.#key = key
    this.#place = place
  }

  /** `content` has the length of `contentBytesAt`. */
  seal({ isHere, content }: OpenedLayer): Uint8Array {
    const plain = concatBytes(Uint8Array.of(isHere ? marks.here : marks.onward), content)
    return chacha20Poly1305.seal(this.#key, this.#next(), plain, noData)
  }

  /** Returns undefined if the cell was changed, repeated or left out. */
  open(cell: Uint8Array): OpenedLayer | undefined {
    const sealed = cell.subarray(0, contentBytesAt(this.#place) + layerOverhead)
    const plain = chacha20Poly1305.open(this.#key, this.#next(), sealed, noData)
    if (plain === undefined || (plain[0] ?? 2) > 1) return undefined
    return { isHere: plain[0] === marks.here, content: plain.subarray(1) }
  }

  #next(): Uint8Array {
    this.#counter.setBigUint64(4, this.#count)
    this.#count += 1n
    return this.#nonce
  }
}

/** Both directions at one agent. */
export class HopLayers {
  readonly forward: Layer
  readonly backward: Layer

  constructor({ forward, backward }: HopKeys, place: number) {
    this.forward = new Layer(forward, place)
    this.backward = new Layer(backward, place)
  }
}

/** Fills a cell up to its length. */
export function padCell(cell: Uint8Array, random: Random): Uint8Array {
  return padBytes(cell, cellBytes, random)
}

/** Returns the first `length` bytes. If there are fewer, random ones follow. */
export function padBytes(bytes: Uint8Array, length: number, random: Random): Uint8Array {
  if (bytes.length >= length) return bytes.subarray(0, length)
  return concatBytes(bytes, random.fill(new Uint8Array(length - bytes.length)))
}
