// AEZ v5 (Hoang, Krovetz and Rogaway, 2017) as a cipher for blocks of any length from 32 bytes: without
// associated data, and without bytes for authentication. Each bit of the output depends on each bit of the
// input.

import { assert } from '@myelin/base'
import { aesRounds } from './aes-rounds.ts'
import { xored } from './xored.ts'

export const aezKeyBytes = 48
export const aezNonceBytes = 16
export const aezBytesMin = 32
const blockWords = 4

/** Returns new memory. */
export function sealAez(key: Uint8Array, nonce: Uint8Array, bytes: Uint8Array): Uint8Array {
  return new Aez(key).run(nonce, bytes, { first: 1, last: 2 })
}

export function openAez(key: Uint8Array, nonce: Uint8Array, sealed: Uint8Array): Uint8Array {
  return new Aez(key).run(nonce, sealed, { first: 2, last: 1 })
}

type Block = Int32Array

/** One key. Names are those of figure 3 of the specification. */
class Aez {
  readonly #i: Block
  readonly #j: Block
  /** 0 · L to 7 · L, one after the other. */
  readonly #l: Int32Array
  readonly #keys4: Int32Array
  readonly #keys10: Int32Array
  readonly #work: Block = new Int32Array(blockWords)

  constructor(key: Uint8Array) {
    assert(key.length === aezKeyBytes, 'AEZ takes keys of 48 bytes here')
    const words = wordsOf(key)
    const [i, j, l] = [0, 4, 8].map((at) => words.subarray(at, at + blockWords)) as [
      Block,
      Block,
      Block,
    ]
    this.#i = i
    this.#j = j
    this.#l = new Int32Array(8 * blockWords)
    for (let factor = 1; factor < 8; factor += 1)
      this.#l.set(multiplied(l, factor), factor * blockWords)
    this.#keys4 = joined([j, i, l, new Int32Array(blockWords)])
    this.#keys10 = joined([i, j, l, i, j, l, i, j, l, i])
  }

  run(
    nonce: Uint8Array,
    input: Uint8Array,
    { first, last }: { readonly first: number; readonly last: number },
  ): Uint8Array {
    assert(nonce.length === aezNonceBytes, 'AEZ takes nonces of 16 bytes here')
    assert(input.length >= aezBytesMin, 'AEZ takes 32 bytes or more here')
    const pairsEnd = input.length - 32 - (input.length % 32)
    const fragmentEnd = input.length - 32
    const pairs = wordsOf(input.subarray(0, pairsEnd))
    const fragment = input.subarray(pairsEnd, fragmentEnd)
    const [mx, my] = halves(wordsOf(input.subarray(fragmentEnd)))
    const tweak = this.#tweak(nonce)

    const x = this.#mixPairs(pairs)
    add(x, this.#fragmentSum(fragment))
    const sx = sum(mx, tweak, x, this.#short(0, first, my))
    const sy = sum(my, this.#long(first, sx))
    const s = sum(sx, sy)
    const y = this.#spreadPairs(pairs, s)
    const sealed = this.#sealFragment(fragment, s)
    add(y, this.#fragmentSum(sealed))
    const cy = sum(sx, this.#long(last, sy))
    const cx = sum(sy, tweak, y, this.#short(0, last, cy))

    const output = new Uint8Array(input.length)
    putWords(output, 0, pairs)
    output.set(sealed, pairsEnd)
    putWords(output, fragmentEnd, cx)
    putWords(output, fragmentEnd + 16, cy)
    return output
  }

  /** AEZ-hash of the number of authentication bits, which is 0, and the nonce. */
  #tweak(nonce: Uint8Array): Block {
    return sum(this.#short(3, 1, new Int32Array(blockWords)), this.#short(4, 1, wordsOf(nonce)))
  }

  /** The first pass, in place. Returns the sum of the second blocks. */
  #mixPairs(pairs: Int32Array): Block {
    const x = new Int32Array(blockWords)
    for (const { left, right, offset } of this.#eachPair(pairs)) {
      add(left, this.#run4(right, offset))
      add(right, this.#run4(left, this.#i))
      add(x, right)
    }
    return x
  }

  /** The second pass, in place. Returns the sum of the first blocks between its steps. */
  #spreadPairs(pairs: Int32Array, s: Block): Block {
    const y = new Int32Array(blockWords)
    const swapped = new Int32Array(blockWords)
    for (const { left, right, offset } of this.#eachPair(pairs)) {
      // The offset of tweak (2, i) is that of (1, i) and one more J.
      const mask = this.#run4(s, sum(offset, this.#j, multiplied(this.#j, 2))).slice()
      add(left, mask)
      add(right, mask)
      add(y, left)
      add(left, this.#run4(right, this.#i))
      add(right, this.#run4(left, offset))
      swapped.set(left)
      left.set(right)
      right.set(swapped)
    }
    return y
  }

  /** Each pair of blocks with the offset of its tweak (1, i). The memory of the offset is used again. */
  *#eachPair(pairs: Int32Array) {
    const offset = new Int32Array(blockWords)
    let doubled = this.#i
    for (let at = 0, i = 1; at < pairs.length; at += 2 * blockWords, i += 1) {
      if (i % 8 === 1) doubled = multiplied(doubled, 2)
      offset.set(this.#j)
      add(offset, doubled)
      add(offset, this.#multipleOfL(i % 8))
      const left = pairs.subarray(at, at + blockWords)
      const right = pairs.subarray(at + blockWords, at + 2 * blockWords)
      yield { left, right, offset }
    }
  }

  #fragmentSum(fragment: Uint8Array): Block {
    if (fragment.length === 0) return new Int32Array(blockWords)
    if (fragment.length < 16) return this.#short(0, 4, padded(fragment))
    const first = this.#short(0, 4, wordsOf(fragment.subarray(0, 16)))
    return sum(first, this.#short(0, 5, padded(fragment.subarray(16))))
  }

  #sealFragment(fragment: Uint8Array, s: Block): Uint8Array {
    const mask = new Uint8Array(32)
    putWords(mask, 0, this.#long(4, s))
    if (fragment.length > 16) putWords(mask, 16, this.#long(5, s))
    return xored(fragment, mask)
  }

  /** E with the tweak (j, i), which has four rounds. Returns new memory. */
  #short(j: number, i: number, block: Block): Block {
    const multipleOfI = multiplied(this.#i, 2 ** Math.ceil(i / 8))
    const offset = sum(multiplied(this.#j, j), multipleOfI, this.#multipleOfL(i % 8))
    return this.#run4(block, offset).slice()
  }

  /** E with the tweak (-1, i), which has ten. */
  #long(i: number, block: Block): Block {
    const work = sum(block, this.#multipleOfL(i))
    aesRounds(work, this.#keys10, 10)
    return work
  }

  /** Returns memory that the next call uses again. */
  #run4(block: Block, offset: Block): Block {
    this.#work.set(block)
    add(this.#work, offset)
    aesRounds(this.#work, this.#keys4, 4)
    return this.#work
  }

  #multipleOfL(factor: number): Block {
    return this.#l.subarray(factor * blockWords, (factor + 1) * blockWords)
  }
}

/** The product in GF(2^128), by doubling. The factor is public. */
function multiplied(block: Block, factor: number): Block {
  const product = new Int32Array(blockWords)
  let power = block
  for (let rest = factor; rest > 0; rest >>= 1) {
    if (rest & 1) add(product, power)
    power = doubled(power)
  }
  return product
}

function doubled(block: Block): Block {
  const [a, b, c, d] = block as unknown as [number, number, number, number]
  const carry = (a >> 31) & 0x87
  return Int32Array.of(
    (a << 1) | (b >>> 31),
    (b << 1) | (c >>> 31),
    (c << 1) | (d >>> 31),
    (d << 1) ^ carry,
  )
}

function add(to: Block, block: Block): void {
  for (let i = 0; i < blockWords; i += 1) to[i] = (to[i] as number) ^ (block[i] as number)
}

function sum(first: Block, ...others: readonly Block[]): Block {
  const total = first.slice()
  for (const other of others) add(total, other)
  return total
}

function joined(blocks: readonly Block[]): Int32Array {
  return Int32Array.from(blocks.flatMap((block) => [...block]))
}

function halves(words: Int32Array): readonly [Block, Block] {
  return [words.subarray(0, blockWords), words.subarray(blockWords)]
}

function padded(bytes: Uint8Array): Block {
  const block = new Uint8Array(16)
  block.set(bytes)
  block[bytes.length] = 0x80
  return wordsOf(block)
}

function wordsOf(bytes: Uint8Array): Int32Array {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  return Int32Array.from({ length: bytes.length / 4 }, (_, i) => view.getInt32(4 * i))
}

function putWords(bytes: Uint8Array, offset: number, words: Int32Array): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  for (const [i, word] of words.entries()) view.setInt32(offset + 4 * i, word)
}
