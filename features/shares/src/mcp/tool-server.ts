// The server of one connection: a process, or a session over HTTP.

import type { Message } from './messages.ts'

export interface ToolServer {
  /** Resolves when the next message may follow. */
  send(message: Message): Promise<void>
  /** Resolves when nothing of it runs any more. */
  close(): Promise<void>
}

export interface ServerListener {
  /** `line` is the message as the server wrote it, with its newline. Resolves when there is room for more. */
  receive(message: Message, line?: Buffer): Promise<void>
  /** For the owner alone. */
  log(text: string): void
  /** The server can take no more. */
  end(error: unknown): void
}
