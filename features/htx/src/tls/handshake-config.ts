// What a TLS client has to know, and the question that it leaves to others: whether to trust the server.

import type { Random } from '@myelin/base'
import type { HelloTemplate } from './hello/template.ts'
import type { SessionTicket } from './session-ticket.ts'

/** What a server has shown. */
export interface ShownServer {
  /** Its certificates in DER, its own first. */
  readonly chain: readonly Uint8Array[]
  /** The name or address by which it was called. */
  readonly host: string
  readonly ocsp: Uint8Array | undefined
}

export interface HandshakeConfig {
  /** The browser to resemble. */
  readonly template: HelloTemplate
  /** The name or address of the server. */
  readonly host: string
  readonly random: Random
  /** Milliseconds since 1970. */
  nowMs(): number
  /** Of an earlier connection to the same server. */
  readonly ticket?: SessionTicket | undefined
  /**
   * The ECH configurations that the site publishes in DNS (the list of `ech` in its HTTPS record). Then
   * its name is encrypted, and no ticket is used.
   */
  readonly ech?: Uint8Array | undefined
  /** Returns why the server is refused. It has the key of the first certificate in any case. */
  verifyServer(server: ShownServer): string | undefined
}
