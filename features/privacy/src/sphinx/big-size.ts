// The numbers of variable length in Lightning's messages (BOLT 1), and the records that consist of them.

export interface BigSize {
  readonly value: number
  /** Bytes that the number itself takes. */
  readonly bytes: number
}

const longer = { 253: 2, 254: 4 } as const

/** Returns undefined for numbers that are cut off, longer than necessary, or above 2^32. */
export function readBigSize(bytes: Uint8Array, at = 0): BigSize | undefined {
  const first = bytes[at]
  if (first === undefined || first === 0xff) return undefined
  if (first < 0xfd) return { value: first, bytes: 1 }
  const length = longer[first as keyof typeof longer]
  const digits = bytes.subarray(at + 1, at + 1 + length)
  const value = digits.reduce((sum, digit) => sum * 256 + digit, 0)
  const isShortest = value >= (length === 2 ? 0xfd : 0x10000)
  return digits.length === length && isShortest ? { value, bytes: 1 + length } : undefined
}

/** The value of a record by its type, in records that stand one after the other. */
export function findRecord(records: Uint8Array, wanted: number): Uint8Array | undefined {
  for (let at = 0; at < records.length; ) {
    const type = readBigSize(records, at)
    const length = type && readBigSize(records, at + type.bytes)
    if (type === undefined || length === undefined) return undefined
    const start = at + type.bytes + length.bytes
    at = start + length.value
    if (type.value === wanted) return at > records.length ? undefined : records.subarray(start, at)
  }
  return undefined
}
