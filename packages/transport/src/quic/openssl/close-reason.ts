// Why a connection has ended, in the words that `quicError` understands.

import type { OpensslCalls } from './openssl-calls.ts'

/** SSL_CONN_CLOSE_INFO: code(8) · frame type(8) · reason(8) · its length(8) · flags(4, padded). */
const infoBytes = 40n
const flagsAt = 32
const closedLocally = 1
const closedByTransport = 2
/** The code of a connection that was silent for too long (OSSL_QUIC_LOCAL_ERR_IDLE_TIMEOUT). */
const idleCode = 0xffff_ffff_ffff_ffffn
/** From FLOW_CONTROL_ERROR to PROTOCOL_VIOLATION (RFC 9000 §20.1). */
const violations = { first: 3n, last: 10n } as const

/** Returns undefined while the connection is open. */
export function closeReasonOf(openssl: OpensslCalls, connection: bigint): string | undefined {
  const { SSL_get_conn_close_info: closeInfo, scratch } = openssl
  if (closeInfo(connection, scratch.address, infoBytes) !== 1) return undefined
  const flags = scratch.view.getUint32(flagsAt, true)
  const code = scratch.view.getBigUint64(0, true)
  if ((flags & closedLocally) !== 0 && code >= violations.first && code <= violations.last)
    return `protocol violation: ${code}`
  if ((flags & closedLocally) !== 0)
    return code === idleCode ? 'timed out' : `cryptographic handshake: ${code}`
  const isFault = (flags & closedByTransport) !== 0 && code !== 0n
  return isFault ? `aborted by peer: ${code}` : `closed by peer: ${code}`
}
