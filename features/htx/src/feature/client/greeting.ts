// What both ends derive from a ticket and from the connection that has carried it.

import { utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { SiteConnection } from './site-connection.ts'

export const agentType = 'application/octet-stream'
/** The answer to a valid ticket over HTTP/1.1. The rest of the connection is its body. */
export const classicAnswer: Uint8Array = utf8Encode(
  `HTTP/1.1 200 OK\r\ncontent-type: ${agentType}\r\n\r\n`,
)

/** The first bytes of an agent that has accepted the ticket. No page begins like this. */
export function welcomeOf(ticket: Uint8Array): Uint8Array {
  return sha256(utf8Encode('bn-welcome'), ticket)
}

/**
 * What the handshake of HTX is bound to. A WebSocket may pass a proxy that ends TLS, so both ends have only the
 * ticket in common there.
 */
export function bindingOf(ticket: Uint8Array, connection?: SiteConnection): Uint8Array {
  return connection?.exportKey?.('EXPORTER-htx', 32) ?? sha256(utf8Encode('bn-binding'), ticket)
}
