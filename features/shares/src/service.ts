// What a tool server, a port and a folder have in common: each serves the connections of allowed peers.

import type { AgentId } from '@myelin/identity'
import type { Link } from './link.ts'

/** What the owner of a share is told. */
export type ShareEvent =
  | { readonly event: 'connected' | 'disconnected' }
  | { readonly event: 'log' | 'failed'; readonly text: string }
  | {
      readonly event: 'received'
      readonly path: string
      readonly files: number
      readonly bytes: number
    }

export interface AuditedCall {
  readonly event: 'connected' | 'called' | 'refused' | 'received' | 'failed'
  readonly method?: string
  /** Of a tool, a prompt, the folder of a transfer, or an error. */
  readonly name?: string
}

export interface Connection {
  readonly peer: AgentId
  readonly peerName: string
  readonly link: Link
  /** Throws if the peer has lost its right. */
  check(): void
  tell(event: ShareEvent): void
  /** With a required audit log, it waits for the disk, and rejects if that fails. */
  audit(call: AuditedCall): Promise<void>
}

export interface Service {
  /** Accepts with an empty line, and resolves when all that it has started has ended. The peer is told its error. */
  serve(connection: Connection): Promise<void>
  close?(): void
}
