// The two checksums of blocks (RFC 9171 §4.2.1): CRC-16/X-25 and CRC-32C, both reflected.

const crc16Polynomial = 0x8408
const crc32cPolynomial = 0x82f6_3b78

const table16 = tableOf(crc16Polynomial)
/**
 * Eight tables for processing eight bytes at a time. Table k contains the effect of a byte k bytes
 * later.
 */
const tables32 = slicesOf(tableOf(crc32cPolynomial), 8)

/** Returns the checksum of the bytes, followed by `zeros` zeros. */
export function crc16(bytes: Uint8Array, zeros = 0): number {
  let crc = 0xffff
  for (const byte of bytes) crc = (crc >>> 8) ^ (table16[(crc ^ byte) & 0xff] as number)
  for (let i = 0; i < zeros; i += 1) crc = (crc >>> 8) ^ (table16[crc & 0xff] as number)
  return crc ^ 0xffff
}

/** Returns the checksum of the bytes, followed by `zeros` zeros. */
export function crc32c(bytes: Uint8Array, zeros = 0): number {
  const [t0, t1, t2, t3, t4, t5, t6, t7] = tables32 as readonly [
    Uint32Array,
    Uint32Array,
    Uint32Array,
    Uint32Array,
    Uint32Array,
    Uint32Array,
    Uint32Array,
    Uint32Array,
  ]
  const at = (table: Uint32Array, index: number) => table[index & 0xff] as number
  let crc = -1
  let i = 0
  for (const end = bytes.length - 7; i < end; i += 8) {
    const low =
      crc ^
      ((bytes[i] as number) |
        ((bytes[i + 1] as number) << 8) |
        ((bytes[i + 2] as number) << 16) |
        ((bytes[i + 3] as number) << 24))
    crc =
      at(t7, low) ^
      at(t6, low >>> 8) ^
      at(t5, low >>> 16) ^
      at(t4, low >>> 24) ^
      at(t3, bytes[i + 4] as number) ^
      at(t2, bytes[i + 5] as number) ^
      at(t1, bytes[i + 6] as number) ^
      at(t0, bytes[i + 7] as number)
  }
  for (; i < bytes.length; i += 1) crc = (crc >>> 8) ^ at(t0, crc ^ (bytes[i] as number))
  for (i = 0; i < zeros; i += 1) crc = (crc >>> 8) ^ at(t0, crc)
  return ~crc >>> 0
}

function tableOf(polynomial: number): Uint32Array {
  return Uint32Array.from({ length: 256 }, (_, byte) => {
    let crc = byte
    for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? polynomial : 0)
    return crc >>> 0
  })
}

function slicesOf(first: Uint32Array, count: number): readonly Uint32Array[] {
  const tables = [first]
  while (tables.length < count) {
    const last = tables.at(-1) as Uint32Array
    tables.push(last.map((crc) => (crc >>> 8) ^ (first[crc & 0xff] as number)))
  }
  return tables
}
