// What a TLS client tells the program that uses it.

import type { AlertName } from './alerts.ts'
import type { SessionTicket } from './session-ticket.ts'

/** Why a connection ended before its time. */
export interface TlsFailure {
  readonly alert: AlertName
  /** Whether the alert came from the server. */
  readonly isRemote: boolean
  readonly reason: string
  /** Newer ECH configurations of the site, for another attempt. The public site has proved them. */
  readonly echConfigs?: Uint8Array | undefined
  /** What the client or one of your event handlers has thrown, if that ended the connection. */
  readonly cause?: unknown
}

export interface TlsEvents {
  /** Bytes for the connection below. */
  write(bytes: Uint8Array): void
  /** Returns memory of this length for the next `write`. By default it is new. */
  readonly room?: (bytes: number) => Uint8Array
  /** The handshake is complete. */
  opened(): void
  data(bytes: Uint8Array): void
  /** For the next connection to this server. */
  ticket(ticket: SessionTicket): void
  /** The server will send nothing more. Without a failure, it said so. */
  ended(failure: TlsFailure | undefined): void
}
