// Reads the bodies of HTTP requests and answers.

/**
 * Returns undefined for a body that is too long. The bytes gather in one buffer that grows, because
 * a client can send them in very many pieces.
 */
export async function readRequest(
  request: AsyncIterable<Uint8Array>,
  bytesMax: number,
): Promise<Uint8Array | undefined> {
  let bytes = new Uint8Array(4096)
  let length = 0
  for await (const chunk of request) {
    const end = length + chunk.length
    if (end > bytesMax) return undefined
    if (end > bytes.length) {
      const larger = new Uint8Array(Math.max(end, 2 * bytes.length))
      larger.set(bytes.subarray(0, length))
      bytes = larger
    }
    bytes.set(chunk, length)
    length = end
  }
  return bytes.subarray(0, length)
}
