// Derives secrets for other protocols from a session's handshake (spec/session-protocol.md §4; after RFC
// 5705 and RFC 8446 §7.5):
//
//   exporter        = HKDF-Expand(initiator's split key, "myelin exporter", 32)
//                     xor HKDF-Expand(responder's split key, "myelin exporter", 32)
//   secret(l, c, n) = HKDF-Expand(exporter, "myelin export" ‖ n(u16) ‖ len(l)(u8) ‖ l ‖ SHA-256(c), n)
//
// Neither the exporter nor the traffic secrets can be derived from the other. The exporter depends
// on both split keys, which result from the whole handshake, so two sessions never share one. It
// lives as long as its session.

import { ByteWriter, utf8Encode } from '@myelin/base'
import { hkdfExpand, sha256, wipe } from '@myelin/crypto'
import { SessionError } from '../errors.ts'
import { exportedBytesMax, exportLabelBytesMax } from '../limits.ts'

const exporterLabel = utf8Encode('myelin exporter')
const exportLabel = utf8Encode('myelin export')
const secretBytesDefault = 32

/**
 * Mixes in the part of one direction. The order of the two does not matter. A different label gives
 * an independent secret.
 */
export function mixExporter(
  exporter: Uint8Array,
  splitKey: Uint8Array,
  label = exporterLabel,
): void {
  const part = hkdfExpand('sha256', splitKey, label, exporter.length)
  for (let i = 0; i < part.length; i += 1)
    exporter[i] = (exporter[i] as number) ^ (part[i] as number)
  wipe(part)
}

/** The caller wipes the result. Throws `SESSION_OPTION` for an invalid label or length. */
export function exportFrom(
  exporter: Uint8Array,
  label: string,
  context: Uint8Array,
  bytes = secretBytesDefault,
): Uint8Array {
  const name = utf8Encode(label)
  if (name.length === 0 || name.length > exportLabelBytesMax) {
    const message = `the label must have 1 to ${exportLabelBytesMax} bytes; use the name of the protocol that needs the secret`
    throw new SessionError('SESSION_OPTION', message, { kind: 'usage' })
  }
  if (!Number.isSafeInteger(bytes) || bytes < 1 || bytes > exportedBytesMax) {
    const message = `cannot export ${bytes} bytes; ask for 1 to ${exportedBytesMax}`
    throw new SessionError('SESSION_OPTION', message, { kind: 'usage' })
  }
  const info = new ByteWriter().put(exportLabel).u16(bytes).u8(name.length).put(name)
  return hkdfExpand('sha256', exporter, info.put(sha256(context)).finish(), bytes)
}
