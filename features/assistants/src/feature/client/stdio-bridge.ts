// Connects the standard input and output of a coding agent with the agent of this machine, which is
// the MCP server. Many of these processes may wait at the same time, so this one loads next to
// nothing. If the agent restarts, the conversation goes on: the opening is repeated, and so are the
// requests that are neither answered nor cancelled. Each call has an id, so one that is repeated has
// one effect.

import { randomUUID } from 'node:crypto'
import type { Socket } from 'node:net'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { hasReason, isError } from '@myelin/base'

export interface BridgeOptions {
  readonly input: Readable
  readonly output: Writable
  /** Joins as an assistant, after starting the agent if necessary. The socket then carries MCP. */
  join(): Promise<Socket>
  /** Called with a problem that the user should see. */
  note(problem: string): void
}

interface Message {
  readonly id?: string | number
  readonly method?: string
  readonly params?: { readonly _meta?: object; readonly requestId?: string | number }
}

const retryMs = 200
const outdatedRetryMs = 5000
/** How long requests wait for an agent that is not there, before the client is told. */
const firstPatienceMs = 5_000
const patienceMs = 30_000

/** Resolves when the client has closed its end. */
export async function bridge(options: BridgeOptions): Promise<void> {
  const { input } = options
  const connection = new BridgedSession(options)
  for await (const line of createInterface({ input })) connection.said(line)
  connection.end()
}

class BridgedSession {
  readonly #options: BridgeOptions
  /** The lines that open the session, in their order. */
  readonly #opening: string[] = []
  readonly #pending = new Map<string | number, string>()
  /** Answers to repeated openings, which the client has had already. */
  readonly #unwanted = new Set<string | number>()
  #waiting: string[] = []
  #socket: Socket | undefined
  #isEnded = false

  constructor(options: BridgeOptions) {
    this.#options = options
    void this.#connect(firstPatienceMs)
  }

  said(given: string): void {
    const call = parse(given)
    const line = call?.method === 'tools/call' ? withCallId(call) : given
    if (call?.method === 'initialize' || call?.method === 'notifications/initialized')
      this.#opening.push(line)
    if (call?.id !== undefined && call.method !== undefined) this.#pending.set(call.id, line)
    if (call?.method === 'notifications/cancelled') this.#forget(call.params?.requestId)
    if (this.#socket === undefined) this.#waiting.push(line)
    else this.#socket.write(`${line}\n`)
  }

  end(): void {
    this.#isEnded = true
    this.#socket?.end()
  }

  async #connect(forMs: number): Promise<void> {
    const { join, note } = this.#options
    const endMs = performance.now() + forMs
    let noted = ''
    while (!this.#isEnded) {
      try {
        this.#use(await join())
        return
      } catch (error) {
        const reason = isError(error) ? error.message : String(error)
        if (reason !== noted) note(reason)
        noted = reason
        // An outdated agent stays until a person restarts it, and logs each attempt.
        const isOutdated = hasReason(error, 'outdated')
        if (isOutdated || performance.now() > endMs) this.#refuse(reason)
        const pauseMs = isOutdated ? outdatedRetryMs : retryMs
        await new Promise((resolve) => setTimeout(resolve, pauseMs))
      }
    }
  }

  #use(socket: Socket): void {
    // The end of the socket is handled at `close`.
    createInterface({ input: socket })
      .on('error', () => {})
      .on('line', (line) => this.#heard(line))
    socket.on('error', () => {}).on('close', () => this.#lost())
    this.#socket = socket
    for (const line of this.#waiting) socket.write(`${line}\n`)
    this.#waiting = []
    if (this.#isEnded) socket.end()
  }

  /** A cancelled request is not repeated, and not sent at all if it still waits for the agent. */
  #forget(id: Message['id']): void {
    const line = id === undefined ? undefined : this.#pending.get(id)
    if (id === undefined || line === undefined || this.#opening.includes(line)) return
    this.#pending.delete(id)
    this.#waiting = this.#waiting.filter((one) => one !== line)
  }

  #heard(line: string): void {
    const message = parse(line)
    if (message?.id !== undefined && message.method === undefined) {
      this.#pending.delete(message.id)
      if (this.#unwanted.delete(message.id)) return
    }
    this.#tell(line)
  }

  #tell(line: string): void {
    const { output } = this.#options
    if (output.write(`${line}\n`)) return
    this.#socket?.pause()
    output.once('drain', () => this.#socket?.resume())
  }

  #lost(): void {
    this.#socket = undefined
    if (this.#isEnded) return
    for (const line of this.#opening) {
      const id = parse(line)?.id
      if (id !== undefined && !this.#pending.has(id)) this.#unwanted.add(id)
    }
    const again = [...this.#pending.values()].filter((line) => !this.#opening.includes(line))
    this.#waiting = [...this.#opening, ...again]
    void this.#connect(patienceMs)
  }

  /** Tells the client why its requests cannot be answered, instead of leaving it to wait. */
  #refuse(reason: string): void {
    for (const [id] of this.#pending)
      this.#tell(JSON.stringify({ jsonrpc: '2.0', id, error: { code: -32000, message: reason } }))
    this.#pending.clear()
    this.#waiting = [...this.#opening]
  }
}

function parse(line: string): Message | undefined {
  try {
    return Object(JSON.parse(line)) as Message
  } catch {
    return undefined
  }
}

/** Adds the id by which the agent recognises a call that it has seen before. */
function withCallId(call: Message): string {
  const id = randomUUID().replaceAll('-', '')
  const params = { ...call.params, _meta: { ...call.params?._meta, 'myelin/call': id } }
  return JSON.stringify({ ...call, params })
}
