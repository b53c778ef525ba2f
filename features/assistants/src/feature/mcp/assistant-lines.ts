// MCP for one assistant over lines of text: one JSON-RPC message per line, as over standard input and
// output. Lines that are no message are answered with an error, and the connection goes on.

import {
  deserializeMessage,
  type JSONRPCMessage,
  serializeMessage,
  type Transport,
} from '@modelcontextprotocol/server'
import { serveStdio } from '@modelcontextprotocol/server/stdio'
import {
  type Clock,
  describeError,
  isError,
  isJsonTooDeep,
  jsonDepthMax,
  type Logger,
  utf8Decode,
} from '@myelin/base'
import type { Assistant } from '../../assistant.ts'
import { assistantServer } from './assistant-server.ts'
import { Cancellations } from './cancellations.ts'
import { HandedLetters } from './handed-letters.ts'
import { pushLetters } from './letter-push.ts'
import type { NetworkView } from './network-view.ts'

export interface AssistantLinesParts {
  readonly version: string
  /** The client takes events into its session. For others, they would be faults. */
  readonly hasChannel: boolean
  /** Closed with the connection. */
  readonly assistant: Assistant
  readonly network: NetworkView
  readonly clock: Clock
  readonly logger: Logger
  /** Aborts when the connection ends. */
  readonly signal: AbortSignal
  write(line: string): void
}

export interface AssistantLines {
  take(line: Uint8Array): void
  close(): Promise<void>
}

const parseError = -32700
const invalidRequest = -32600

export function serveAssistantLines(parts: AssistantLinesParts): AssistantLines {
  const { version, hasChannel, assistant: joined, network, clock, logger, signal, write } = parts
  const cancellations = new Cancellations()
  const transport = new LineTransport(write, cancellations)
  const handed = new HandedLetters(clock)
  const assistant = async () => joined
  const onerror = (error: Error) =>
    logger.log('debug', 'mcp-error', { reason: describeError(error) })
  const handle = serveStdio(
    ({ era }) => {
      const server = assistantServer({ version, clock, assistant, handed, cancellations, network })
      if (era === 'legacy' && hasChannel) pushLetters(server, { assistant, clock, logger, signal })
      return server
    },
    { transport, onerror },
  )
  return {
    take: (line) => transport.take(line),
    close: async () => {
      handed[Symbol.dispose]()
      await handle.close()
      await joined[Symbol.asyncDispose]()
    },
  }
}

class LineTransport implements Transport {
  onclose?: () => void
  onerror?: (error: Error) => void
  onmessage?: (message: JSONRPCMessage) => void
  readonly #write: (line: string) => void
  readonly #cancellations: Cancellations

  constructor(write: (line: string) => void, cancellations: Cancellations) {
    this.#cancellations = cancellations
    this.#write = write
  }

  async start(): Promise<void> {}

  async send(message: JSONRPCMessage): Promise<void> {
    this.#write(serializeMessage(message).trimEnd())
  }

  async close(): Promise<void> {
    this.onclose?.()
  }

  take(line: Uint8Array): void {
    const text = utf8Decode(line)?.trim()
    if (text === '') return
    if (isJsonTooDeep(text ?? '')) {
      this.#answerFault(null, parseError, `JSON can be nested at most ${jsonDepthMax} deep`)
      return
    }
    let message: JSONRPCMessage
    try {
      message = deserializeMessage(text ?? '')
    } catch (error) {
      this.#refuse(text, error)
      return
    }
    this.#cancellations.hear(message)
    this.onmessage?.(message)
  }

  #refuse(text: string | undefined, error: unknown): void {
    const id = idOf(text)
    const isJson = id !== undefined
    const reason = isJson ? 'this is no JSON-RPC 2.0 message' : 'a line must be JSON in UTF-8'
    this.#answerFault(id ?? null, isJson ? invalidRequest : parseError, reason)
    this.onerror?.(isError(error) ? error : new Error(reason))
  }

  #answerFault(id: string | number | null, code: number, message: string): void {
    this.#write(JSON.stringify({ jsonrpc: '2.0', id, error: { code, message } }))
  }
}

/** Undefined for a text that is not JSON; null for a value without an id. */
function idOf(text: string | undefined): string | number | null | undefined {
  try {
    const { id } = Object(JSON.parse(text ?? '')) as { readonly id?: unknown }
    return typeof id === 'string' || typeof id === 'number' ? id : null
  } catch {
    return undefined
  }
}
