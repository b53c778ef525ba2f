// Turns the bytes of a file into text, by "decode" of the Encoding Standard
// (https://encoding.spec.whatwg.org/#decode): a byte order mark names the encoding, and is not part
// of the text. Nothing is guessed.

import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js'

/** The decoder for a file that begins with `start`. `encoding` is that of a file without a mark. */
export function textFileDecoder(
  start: Uint8Array,
  { encoding = 'utf-8', fatal = true }: { encoding?: string | undefined; fatal?: boolean } = {},
): InstanceType<typeof TextDecoder> {
  return new TextDecoder(getBOMEncoding(start) ?? encoding, { fatal })
}

/**
 * Decodes the text of a file as editors and shells save it: UTF-8, or UTF-16 with a byte order
 * mark, as older versions of PowerShell write it. Returns undefined for anything else.
 */
export function decodeTextFile(bytes: Uint8Array): string | undefined {
  try {
    return textFileDecoder(bytes).decode(bytes)
  } catch {
    return undefined
  }
}
