// The one port of an agent inside an app: all that it needs beyond the language.

import type { PlatformWebSocket } from '@myelin/transport/browser'

/** What an app gives its agent. Call the agent back only from your event loop, never from within these methods. */
export interface Host {
  /** Fills the bytes from the system's secure random source. */
  random(target: Uint8Array): void
  /** A time in ms that never goes back. */
  monotonicMs(): number
  /** Calls back once. Returns a function that cancels this. */
  setTimer(delayMs: number, callback: () => void): () => void
  /** Begins a TCP connection. `host` is an IP address or a name. A host has this or `webSocket`, or both. */
  connect?(host: string, port: number, events: HostSocketEvents): HostSocket
  /** Opens a WebSocket, as `new WebSocket(url)` does. */
  webSocket?(url: string): PlatformWebSocket
  /** Opens the file of a home. Throws if another agent has it open, in any process. */
  openFile?(home: string): HostFile | Promise<HostFile>
  /** An Ed25519 key that the app keeps. Without it, the agent creates one and keeps it in its home. */
  readonly identity?: HostIdentity | undefined
}

/** What happens to a connection. */
export interface HostSocketEvents {
  opened(): void
  /** The bytes belong to the agent. */
  data(bytes: Uint8Array): void
  /** The peer sends nothing more. */
  ended(): void
  /** The connection could not be opened, or has broken. Nothing follows. */
  failed(reason: string): void
}

/** A TCP connection. */
export interface HostSocket {
  /** Bytes of `write` that the system has not taken yet. */
  readonly bufferedBytes: number
  write(bytes: Uint8Array): void
  /** Sends what is buffered, and then ends this direction. */
  end(): void
  /** Releases the connection at once. No event follows. It can be called again, and after `failed`. */
  close(): void
}

/** The one file of a home. A change has to be on the disk when its method returns or resolves. */
export interface HostFile {
  /** The whole content, or undefined if there is no file yet. */
  read(): Uint8Array | undefined | Promise<Uint8Array | undefined>
  write(offset: number, bytes: Uint8Array): void | Promise<void>
  /** Creates or replaces the file, so that after a crash it has the old or the new content. */
  replace(bytes: Uint8Array): void | Promise<void>
  /** Lets another agent open the home. */
  close(): void | Promise<void>
}

/** An identity key outside the engine. */
export interface HostIdentity {
  /** 32 bytes (RFC 8032 §5.1.5). */
  readonly publicKey: Uint8Array
  /** Returns 64 bytes (RFC 8032 §5.1.6). */
  sign(message: Uint8Array): Uint8Array | Promise<Uint8Array>
}
