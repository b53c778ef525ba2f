// The six loops of which all of Prio3's arithmetic consists. Each is written once, for any kind of value: BigInt
// computes with it, and WebAssembly and WebGPU generate their code from it.

/** Arithmetic modulo the prime. All values are below it. */
export interface Operations<Value> {
  add(a: Value, b: Value): Value
  subtract(a: Value, b: Value): Value
  /** Montgomery's product a·b/R, where R is 2 to the power of the bits of an encoded number. */
  multiply(a: Value, b: Value): Value
}

/** Returns the new value of `target`, and that of `a` if it changes, too. */
type Kernel = <Value>(field: Operations<Value>, target: Value, a: Value, b: Value) => Value[]

const table = {
  add: (field, _, a, b) => [field.add(a, b)],
  subtract: (field, _, a, b) => [field.subtract(a, b)],
  multiply: (field, _, a, b) => [field.multiply(a, b)],
  /** Adds up products. Its target does not move along the first axis. */
  dot: (field, target, a, b) => [field.add(target, field.multiply(a, b))],
  /** The butterfly of Cooley and Tukey. */
  spread: (field, target, a, b) => {
    const product = field.multiply(a, b)
    return [field.add(target, product), field.subtract(target, product)]
  },
  /** The butterfly of Gentleman and Sande. */
  gather: (field, target, a, b) => [
    field.add(target, a),
    field.multiply(field.subtract(target, a), b),
  ],
} as const satisfies Readonly<Record<string, Kernel>>

export type KernelName = keyof typeof table
export const kernels: Readonly<Record<KernelName, Kernel>> = table
export const kernelNames = Object.keys(table) as readonly KernelName[]

/** The words of 32 bits of a number of so many bytes, the lowest first. */
export function limbsOf(number: bigint, bytes: number): number[] {
  return Array.from({ length: bytes / 4 }, (_, at) =>
    Number(BigInt.asUintN(32, number >> BigInt(32 * at))),
  )
}
