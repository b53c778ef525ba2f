/** Adds a key stream to bytes, or takes it off again. */
export function xored(bytes: Uint8Array, stream: Uint8Array): Uint8Array {
  return bytes.map((byte, i) => byte ^ (stream[i] as number))
}
