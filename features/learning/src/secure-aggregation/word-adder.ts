// Adds and subtracts numbers of several 32-bit words each, the lowest first, modulo 2^(32 width). It has room for a
// piece of each operand, which stays in the cache of the processor. Numbers of one and two words, which the long vectors
// have, are added in WebAssembly where it runs.

import { doWhile, i32, i32x4, i64x2, ModuleWriter, sequence, v128 } from '@myelin/crypto/wasm'

/** The words of a piece. Two pieces fit one page of WebAssembly. */
export const pieceWords = 8_192
const pieceBytes = 4 * pieceWords
const operations = { add1: i32x4.add, sub1: i32x4.sub, add2: i64x2.add, sub2: i64x2.sub } as const

export const isBigEndian = new Uint8Array(Uint16Array.of(1).buffer)[0] === 0

type AdderModule = Partial<Record<string, (bytes: number) => void>> & {
  readonly memory: { readonly buffer: ArrayBuffer }
}

export class WordAdder {
  readonly #module = isBigEndian ? undefined : startModule()
  readonly #memory = this.#module?.memory.buffer ?? new ArrayBuffer(2 * pieceBytes)
  readonly sum = new Uint32Array(this.#memory, 0, pieceWords)
  readonly term = new Uint32Array(this.#memory, pieceBytes, pieceWords)

  /** Adds the first words of `term` to those of `sum`, or subtracts them. Later words of `sum` may change. */
  add(length: number, sign: 1 | -1, width: number): void {
    const operation = this.#module?.[`${sign === 1 ? 'add' : 'sub'}${width}`]
    if (operation === undefined) this.#addWithCarry(length, sign, width)
    else operation(4 * length)
  }

  wipe(length: number): void {
    // The module writes whole vectors.
    this.sum.fill(0, 0, length + 3)
    this.term.fill(0, 0, length)
  }

  /** To subtract is to add the complement and 1. The carry follows from the highest bits. */
  #addWithCarry(length: number, sign: 1 | -1, width: number): void {
    const { sum, term } = this
    const flip = sign >> 1
    for (let from = 0; from < length; from += width)
      for (let at = from, carry = flip & 1; at < from + width; at += 1) {
        const left = sum[at]! | 0
        const right = term[at]! ^ flip
        const word = (left + right + carry) | 0
        sum[at] = word
        carry = ((left & right) | ((left | right) & ~word)) >>> 31
      }
  }
}

function startModule(): AdderModule | undefined {
  const writer = new ModuleWriter(1)
  for (const [name, operation] of Object.entries(operations))
    writer.define(
      { parameters: ['i32'], results: [] },
      (scope) => {
        const at = scope.local('i32')
        return doWhile(
          sequence(
            v128.store(at.get, operation(v128.load(at.get), v128.load(at.get, pieceBytes))),
            at.set(i32.add(at.get, i32.const(16))),
          ),
          i32.ltU(at.get, scope.parameter(0).get),
        )
      },
      name,
    )
  try {
    const { Instance, Module } = Reflect.get(globalThis, 'WebAssembly')
    return new Instance(new Module(writer.encode())).exports
  } catch {
    return undefined
  }
}
