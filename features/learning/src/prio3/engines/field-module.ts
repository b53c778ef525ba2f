// The kernels of one field as a WebAssembly module. A number is two or four limbs of 32 bits, each in a variable
// of 64 bits, where a product of two limbs and two more limbs always fit. No branch or address depends on a number.

import { type Code, doWhile, type FunctionScope, i32, i64, ModuleWriter } from '@myelin/crypto/wasm'
import { programPagesMax } from '../../limits.ts'
import type { PrimeField } from '../prime-field.ts'
import { type KernelName, kernelNames, kernels, limbsOf, type Operations } from './kernels.ts'

/** Runs a kernel `count` times, at least once. Each operand is an address and its step, in bytes. */
type Line = (count: number, ...operands: [number, number, number, number, number, number]) => void

/** The exports of the module. */
export interface FieldModule extends Readonly<Record<KernelName, Line>> {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): number }
}

type Limbs = readonly Code[]

export function encodeFieldModule(field: PrimeField): Uint8Array {
  const writer = new ModuleWriter(1, programPagesMax)
  const parameters = Array.from({ length: 7 }, () => 'i32' as const)
  for (const name of kernelNames)
    writer.define({ parameters, results: [] }, (scope) => lineOf(scope, field, name), name)
  return writer.encode()
}

function lineOf(scope: FunctionScope, field: PrimeField, name: KernelName): Code {
  const body: Code[] = []
  const hold = (value: Code): Code => {
    const local = scope.local('i64')
    body.push(local.set(value))
    return local.get
  }
  const prime = limbsOf(field.modulus, field.bytes).map((limb) => i64.const(limb))
  const count = scope.parameter(0)
  const pointers = [1, 3, 5].map((index) => scope.parameter(index))
  const [target, a, b] = pointers.map(({ get }) =>
    prime.map((_, at) => hold(i64.load32U(get, 4 * at))),
  )
  const results = kernels[name](operationsOf(prime, hold), target!, a!, b!)
  for (const [index, limbs] of results.entries())
    body.push(limbs.map((limb, at) => i64.store32(pointers[index]!.get, limb, 4 * at)))
  for (const [index, pointer] of pointers.entries())
    body.push(pointer.set(i32.add(pointer.get, scope.parameter(2 * index + 2).get)))
  return doWhile(body, count.tee(i32.sub(count.get, i32.const(1))))
}

/** `hold` computes a value at this point of the code, and returns how to read it later. */
function operationsOf(prime: Limbs, hold: (value: Code) => Code): Operations<Limbs> {
  const zero = i64.const(0)
  const low = (value: Code) => i64.and(value, i64.const(0xff_ff_ff_ff))
  /** Passes the carries through sums. The last carry is returned, too; with `shrS` it is -1 for a borrow. */
  const carried = (sums: Limbs, shift = i64.shrU): [Limbs, Code] => {
    let carry: Code | undefined
    const limbs = sums.map((sum) => {
      const whole = hold(carry === undefined ? sum : i64.add(sum, carry))
      carry = shift(whole, i64.const(32))
      return low(whole)
    })
    return [limbs, hold(carry!)]
  }
  const difference = (a: Limbs, b: Limbs) =>
    carried(
      a.map((limb, at) => i64.sub(limb, b[at]!)),
      i64.shrS,
    )
  /** Takes a number below twice the prime, whose highest bit is `top`. */
  const reduced = (limbs: Limbs, top: Code): Limbs => {
    const [less, borrow] = difference(limbs, prime)
    const wasBelow = hold(i64.add(top, borrow))
    return less.map((limb, at) => hold(i64.xor(limb, i64.and(i64.xor(limb, limbs[at]!), wasBelow))))
  }
  const plusProduct = (sum: Limbs, a: Limbs, factor: Code) =>
    carried(sum.map((limb, at) => i64.add(limb, i64.mul(a[at]!, factor))))
  return {
    add: (a, b) => reduced(...carried(a.map((limb, at) => i64.add(limb, b[at]!)))),
    subtract: (a, b) => {
      const [limbs, borrow] = difference(a, b)
      return carried(limbs.map((limb, at) => i64.add(limb, i64.and(prime[at]!, borrow))))[0]
    },
    // Koç, Acar and Kaliski 1996, "CIOS". Both primes are 1 modulo 2^32, so minus the lowest limb, times the
    // prime, makes that limb 0. The sum stays below twice the prime.
    multiply: (a, b) => {
      let sum: Limbs = prime.map(() => zero)
      let top = zero
      for (const factor of b) {
        const [more, first] = plusProduct(sum, a, factor)
        const [even, second] = plusProduct(more, prime, hold(low(i64.sub(zero, more[0]!))))
        const [highest, carry] = carried([i64.add(top, i64.add(first, second))])
        sum = [...even.slice(1), ...highest]
        top = carry
      }
      return reduced(sum, top)
    },
  }
}
