// The parts of a file that need not travel: tensors that equal an earlier one, as tied weights do, and those that the
// receiver has in its base, the weights that it holds already.

import { Buffer } from 'node:buffer'
import { count } from '@myelin/base/check'
import { layoutOf, type TensorPlace } from '../tensors/safetensors.ts'

/** So many bytes from `at` on are those from `from` on, in the file itself or in the base. */
export type Copy = readonly [at: number, length: number, from: number, source: 'file' | 'base']

/** A smaller tensor is cheaper to send than to describe. */
const copyBytesMin = 1024
export const copiesMax = 16_384
const markBytes = 32

/** `inBase` tells where the base has the bytes of a tensor, if it has. */
export function copiesOf(
  file: Uint8Array,
  inBase: (name: string, data: Uint8Array) => number | undefined = () => undefined,
): Copy[] {
  const copies: Copy[] = []
  const firsts = new Map<string, TensorPlace>()
  const places = [...placesOf(file)].sort(([, a], [, b]) => a.at - b.at)
  for (const [name, place] of places) {
    const { at, bytes } = place
    if (bytes < copyBytesMin) continue
    const data = dataOf(file, place)
    const mark = `${bytes} ${data.subarray(0, markBytes)} ${data.subarray(-markBytes)}`
    const [based, first] = [inBase(name, data), firsts.get(mark)]
    if (based !== undefined) copies.push([at, bytes, based, 'base'])
    else if (first !== undefined && isSame(data, dataOf(file, first)))
      copies.push([at, bytes, first.at, 'file'])
    else firsts.set(mark, place)
  }
  return copies.slice(0, copiesMax)
}

/** For `copiesOf`: finds the tensors that another file has under the same name. */
export function foundIn(base: Uint8Array): (name: string, data: Uint8Array) => number | undefined {
  const places = placesOf(base)
  return (name, data) => {
    const place = places.get(name)
    return place !== undefined && isSame(data, dataOf(base, place)) ? place.at : undefined
  }
}

/** Whether a peer's list is in order, and names only bytes that the receiver has by then. */
export function areCopies(list: unknown, bytes: number, baseBytes: number): list is Copy[] {
  if (!Array.isArray(list) || list.length > copiesMax) return false
  let end = 0
  return list.every((copy: unknown) => {
    if (!Array.isArray(copy) || !copy.slice(0, 3).every(count.accepts) || copy.length !== 4)
      return false
    const [at, length, from, source] = copy as unknown as Copy
    const isInOrder = at >= end && at + length <= bytes
    end = at + length
    const sourceBytes = source === 'base' ? baseBytes : source === 'file' ? at : -1
    return isInOrder && from + length <= sourceBytes
  })
}

export function isSame(a: Uint8Array, b: Uint8Array): boolean {
  return Buffer.compare(a, b) === 0
}

function placesOf(file: Uint8Array): ReadonlyMap<string, TensorPlace> {
  const layout = layoutOf(file)
  return layout.ok ? layout.value.places : new Map()
}

function dataOf(file: Uint8Array, { at, bytes }: TensorPlace): Uint8Array {
  return file.subarray(at, at + bytes)
}
