// The headers of the first request of an HTTP/2 connection, compressed as Chromium does it (RFC 7541). An
// observer sees their length. Nothing is in the dynamic table yet, so only the static one is used.

import { ByteWriter, latin1Encode } from '@myelin/base'

/** The entries of the static table (appendix A) that a request for a page can use. */
const knownFields: Readonly<Record<string, number>> = {
  ':method GET': 2,
  ':method POST': 3,
  ':path /': 4,
  ':scheme https': 7,
}
const knownNames: Readonly<Record<string, number>> = {
  ':authority': 1,
  ':path': 4,
  'accept-encoding': 16,
  'accept-language': 17,
  accept: 19,
  'content-type': 31,
  cookie: 32,
  'user-agent': 58,
}

/**
 * Bits of the Huffman code (appendix B) of each character from the space to the tilde, in base 36. The code is
 * canonical, so it follows from them, and from the 13 bits of the byte 0.
 */
const codeBits =
  '6aacd68baa8b8666555666666678f6cad67777777777777777777777878djde6f56565666577666567655677777fbed'
const firstCharacter = 32
const codes = canonicalCodes()

export function chromiumHeaderBlock(headers: readonly (readonly [string, string])[]): Uint8Array {
  const writer = new ByteWriter(1024)
  for (const [name, value] of headers) {
    const field = knownFields[`${name} ${value}`]
    if (field !== undefined) {
      writeNumber(writer, 0x80, 7, field)
      continue
    }
    const index = knownNames[name] ?? 0
    // It lets the server remember all but the path.
    if (name === ':path') writeNumber(writer, 0, 4, index)
    else writeNumber(writer, 0x40, 6, index)
    if (index === 0) writeText(writer, name)
    writeText(writer, value)
  }
  return writer.finish()
}

/** §5.1: the number begins in the last `bits` of the first byte. */
function writeNumber(writer: ByteWriter, flags: number, bits: number, value: number): void {
  const full = 2 ** bits - 1
  writer.u8(flags | Math.min(value, full))
  if (value < full) return
  let left = value - full
  for (; left > 0x7f; left >>= 7) writer.u8((left & 0x7f) | 0x80)
  writer.u8(left)
}

/** §5.2: with the Huffman code if that is shorter. */
function writeText(writer: ByteWriter, text: string): void {
  const plain = latin1Encode(text)
  const bits = Array.from(plain, (byte) => codes.get(byte))
  const coded = bits.join('').match(/.{1,8}/g) ?? []
  const isCoded = !bits.includes(undefined) && coded.length < plain.length
  writeNumber(writer, isCoded ? 0x80 : 0, 7, isCoded ? coded.length : plain.length)
  if (isCoded) for (const byte of coded) writer.u8(Number.parseInt(byte.padEnd(8, '1'), 2))
  else writer.put(plain)
}

/** Returns the codes as texts of 0 and 1. */
function canonicalCodes(): ReadonlyMap<number, string> {
  const lengths = Array.from(codeBits, (digit, at) => ({
    byte: firstCharacter + at,
    bits: Number.parseInt(digit, 36),
  }))
  const found = new Map<number, string>()
  let [code, before] = [0, 0]
  for (const { byte, bits } of [{ byte: 0, bits: 13 }, ...lengths].sort(
    (a, b) => a.bits - b.bits,
  )) {
    code <<= bits - before
    found.set(byte, code.toString(2).padStart(bits, '0'))
    code += 1
    before = bits
  }
  return found
}
