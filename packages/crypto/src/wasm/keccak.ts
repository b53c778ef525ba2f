// The sponge of TurboSHAKE128 as a WebAssembly module: Keccak-p[1600, 12] (FIPS 202 §3, RFC 9861 §2).
// No branch or address depends on the state. Pure.

import { type Code, doWhile, i32, i64, type Local, ModuleWriter, repeat } from './assembler.ts'

export const rateBytes = 168
const laneBytes = 8
const lanes = 25
const rounds = 12
/** The memory has the state at 0, and the blocks from here on. */
export const blocksAt = lanes * laneBytes

/** The exports of the module. */
export interface KeccakModule {
  readonly memory: { readonly buffer: ArrayBuffer }
  /**
   * For each block before the address `end`: adds it to the state, permutes, and writes the state over the block.
   * So a message is absorbed, and zeros are turned into output.
   */
  duplex(end: number): void
}

/** Returns the module, which has one page of memory. */
export function encodeKeccak(): Uint8Array {
  const writer = new ModuleWriter(1)
  const zero = i32.const(0)
  const round = writer.define({ parameters: ['i64'], results: [] }, (scope) =>
    roundOf(scope.parameter(0).get, () => scope.local('i64')),
  )
  writer.define(
    { parameters: ['i32'], results: [] },
    (scope) => {
      const block = scope.local('i32')
      const overRate = (part: (at: number) => Code) =>
        repeat(rateBytes / laneBytes, (lane) => part(lane * laneBytes))
      const body = [
        overRate((at) => i64.store(zero, i64.xor(i64.load(zero, at), i64.load(block.get, at)), at)),
        roundConstants().map((constant) => round(i64.const(BigInt.asIntN(64, constant)))),
        overRate((at) => i64.store(block.get, i64.load(zero, at), at)),
        block.set(i32.add(block.get, i32.const(rateBytes))),
      ]
      const isLeft = i32.ltU(block.get, scope.parameter(0).get)
      return [block.set(i32.const(blocksAt)), doWhile(body, isLeft)]
    },
    'duplex',
  )
  return writer.encode()
}

/** §3.3: one round, from the state in memory to the state in memory. */
function roundOf(constant: Code, local: () => Local): Code {
  const many = (length: number) => Array.from({ length }, local)
  const [parities, effects, moved] = [many(5), many(5), many(lanes)]
  const place = (x: number, y: number) => (x % 5) + 5 * (y % 5)
  const lane = (x: number, y: number) => i64.load(i32.const(0), laneBytes * place(x, y))
  const turn = (value: Code, bits: number) => i64.rotl(value, i64.const(bits % 64))
  const theta = [
    repeat(5, (x) => parities[x]!.set([0, 1, 2, 3, 4].map((y) => lane(x, y)).reduce(i64.xor))),
    repeat(5, (x) =>
      effects[x]!.set(i64.xor(parities[(x + 4) % 5]!.get, turn(parities[(x + 1) % 5]!.get, 1))),
    ),
  ]
  const mixed = (x: number, y: number) => i64.xor(lane(x, y), effects[x]!.get)
  // §3.2.2 and §3.2.3: ρ and π walk the same path through all lanes but the first.
  const rhoPi = [moved[0]!.set(mixed(0, 0))]
  for (let t = 0, x = 1, y = 0; t < lanes - 1; t += 1, [x, y] = [y, (2 * x + 3 * y) % 5])
    rhoPi.push(moved[place(y, 2 * x + 3 * y)]!.set(turn(mixed(x, y), ((t + 1) * (t + 2)) / 2)))
  const chiIota = repeat(lanes, (at) => {
    const right = (by: number) => moved[place(at + by, Math.floor(at / 5))]!.get
    const value = i64.xor(right(0), i64.and(i64.xor(right(1), i64.const(-1)), right(2)))
    return i64.store(i32.const(0), at === 0 ? i64.xor(value, constant) : value, laneBytes * at)
  })
  return [theta, rhoPi, chiIota]
}

/** §3.2.5: the constants of the last rounds of the 24. */
function roundConstants(): bigint[] {
  let register = 1
  return Array.from({ length: 24 }, () => {
    let constant = 0n
    for (let bit = 0; bit < 7; bit += 1) {
      constant |= BigInt(register & 1) << BigInt(2 ** bit - 1)
      register = (register << 1) ^ ((register >> 7) * 0x171)
    }
    return constant
  }).slice(-rounds)
}
