// Files of named tensors that PyTorch, JAX and most tools for neural networks read and write. The format is
// that of https://github.com/huggingface/safetensors: the length of a header as a 64-bit number, the header as
// JSON, and the values without gaps, all little-endian.

import { concatBytes, err, ok, type Result, utf8Decode, utf8Encode } from '@myelin/base'

/** The types of numbers, with their bytes. */
export const tensorTypes = {
  F64: 8,
  F32: 4,
  F16: 2,
  BF16: 2,
  I64: 8,
  I32: 4,
  I16: 2,
  I8: 1,
  U64: 8,
  U32: 4,
  U16: 2,
  U8: 1,
  BOOL: 1,
} as const

export type TensorType = keyof typeof tensorTypes

/** Numbers in rows, the last dimension next to each other. */
export interface Tensor {
  readonly type: TensorType
  readonly shape: readonly number[]
  /** The numbers, little-endian. */
  readonly data: Uint8Array
}

export type SafetensorsFault =
  | 'tensors_header_malformed'
  | 'tensors_truncated'
  | 'tensors_type_unknown'
  | 'tensors_place_wrong'

/** The specification allows no longer header. */
const headerBytesMax = 100_000_000
const lengthBytes = 8
const metadataKey = '__metadata__'

/** Where a tensor lies in its file. */
export interface TensorPlace extends Omit<Tensor, 'data'> {
  readonly at: number
  readonly bytes: number
}

/** What the header of a file says. */
export interface Layout {
  readonly places: ReadonlyMap<string, TensorPlace>
  readonly metadata: Readonly<Record<string, string>>
}

/** Returns a file with these tensors, in their order. */
export function encodeSafetensors(
  tensors: Readonly<Record<string, Tensor>>,
  metadata: Readonly<Record<string, string>> = {},
): Uint8Array {
  return concatBytes(...safetensorsParts(tensors, metadata))
}

/** The bytes of such a file, without a copy of the values. */
export function safetensorsParts(
  tensors: Readonly<Record<string, Tensor>>,
  metadata: Readonly<Record<string, string>> = {},
): Uint8Array[] {
  const header: Record<string, unknown> = {}
  if (Object.keys(metadata).length > 0) header[metadataKey] = metadata
  let end = 0
  for (const [name, { type, shape, data }] of Object.entries(tensors)) {
    header[name] = { dtype: type, shape, data_offsets: [end, end + data.length] }
    end += data.length
  }
  const text = JSON.stringify(header)
  // Spaces at the end let the values begin at a multiple of eight.
  const json = utf8Encode(text.padEnd(text.length + ((8 - (utf8Encode(text).length % 8)) % 8)))
  const length = new Uint8Array(lengthBytes)
  new DataView(length.buffer).setBigUint64(0, BigInt(json.length), true)
  return [length, json, ...Object.values(tensors).map(({ data }) => data)]
}

/** Reads a file. The values are views of its bytes. */
export function decodeSafetensors(
  bytes: Uint8Array,
): Result<ReadonlyMap<string, Tensor>, SafetensorsFault> {
  const layout = layoutOf(bytes)
  if (!layout.ok) return layout
  const tensors = new Map<string, Tensor>()
  for (const [name, { type, shape, at, bytes: length }] of layout.value.places)
    tensors.set(name, { type, shape, data: bytes.subarray(at, at + length) })
  return ok(tensors)
}

export function layoutOf(file: Uint8Array): Result<Layout, SafetensorsFault> {
  return readLayout(file.length, (at, length) => file.subarray(at, at + length))
}

/** Reads only the header of a file of this size. */
export function readLayout(
  size: number,
  read: (at: number, length: number) => Uint8Array,
): Result<Layout, SafetensorsFault> {
  if (size < lengthBytes) return err('tensors_truncated')
  const { buffer, byteOffset } = read(0, lengthBytes)
  const length = new DataView(buffer, byteOffset).getBigUint64(0, true)
  if (length > headerBytesMax) return err('tensors_header_malformed')
  const valuesAt = lengthBytes + Number(length)
  if (valuesAt > size) return err('tensors_truncated')
  const header = readHeader(read(lengthBytes, Number(length)))
  if (header === undefined) return err('tensors_header_malformed')
  const places = new Map<string, TensorPlace>()
  for (const [name, entry] of Object.entries(header)) {
    if (name === metadataKey) continue
    const place = readEntry(entry, valuesAt, size)
    if (!place.ok) return place
    places.set(name, place.value)
  }
  if (!coversAll([...places.values()], valuesAt, size)) return err('tensors_place_wrong')
  const texts = Object.entries(Object(header[metadataKey]))
  const metadata = Object.fromEntries(texts.filter(([, text]) => typeof text === 'string'))
  return ok({ places, metadata: metadata as Record<string, string> })
}

/** Returns the texts that a file has beside its tensors; none if there is something else in their place. */
export function safetensorsMetadata(bytes: Uint8Array): Readonly<Record<string, string>> {
  const layout = layoutOf(bytes)
  return layout.ok ? layout.value.metadata : {}
}

function readHeader(bytes: Uint8Array): Readonly<Record<string, unknown>> | undefined {
  const text = utf8Decode(bytes)
  if (!text?.startsWith('{')) return undefined
  try {
    return JSON.parse(text) as Record<string, unknown>
  } catch {
    return undefined
  }
}

function readEntry(
  entry: unknown,
  valuesAt: number,
  size: number,
): Result<TensorPlace, SafetensorsFault> {
  const { dtype, shape, data_offsets: place } = Object(entry) as Record<string, unknown>
  if (!areCounts(shape) || !areCounts(place) || place.length !== 2)
    return err('tensors_header_malformed')
  if (typeof dtype !== 'string' || !Object.hasOwn(tensorTypes, dtype))
    return err('tensors_type_unknown')
  const type = dtype as TensorType
  const [start, end] = place as readonly [number, number]
  const bytes = shape.reduce((product, one) => product * one, tensorTypes[type])
  if (valuesAt + end > size) return err('tensors_truncated')
  if (end - start !== bytes) return err('tensors_place_wrong')
  return ok({ type, shape, at: valuesAt + start, bytes })
}

function areCounts(value: unknown): value is readonly number[] {
  return Array.isArray(value) && value.every((one) => Number.isSafeInteger(one) && one >= 0)
}

/** Values that overlap, or bytes that belong to none, could hide something. */
function coversAll(places: TensorPlace[], valuesAt: number, size: number): boolean {
  let end = valuesAt
  for (const { at, bytes } of places.sort((a, b) => a.at - b.at || a.bytes - b.bytes)) {
    if (at !== end) return false
    end += bytes
  }
  return end === size
}
