// Sets of the changes of a batch, with one bit for each: the lowest bit of the first byte for the first.

export function hasBit(bits: Uint8Array, at: number): boolean {
  return (((bits[at >>> 3] ?? 0) >>> (at & 7)) & 1) === 1
}

export function setBit(bits: Uint8Array, at: number): void {
  bits[at >>> 3] = (bits[at >>> 3] ?? 0) | (1 << (at & 7))
}

export function bitsOf(count: number, isSet: (at: number) => boolean = () => false): Uint8Array {
  const bits = new Uint8Array(Math.ceil(count / 8))
  for (let at = 0; at < count; at += 1) if (isSet(at)) setBit(bits, at)
  return bits
}

export function unionOf(a: Uint8Array, b: Uint8Array): Uint8Array {
  return Uint8Array.from(
    { length: Math.max(a.length, b.length) },
    (_, i) => (a[i] ?? 0) | (b[i] ?? 0),
  )
}
