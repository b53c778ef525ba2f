// An agent of 0.4.0 or before keeps running while this release is installed over it. It takes commands only as lines
// of JSON at `control.sock`. They can describe and stop it, and refuse everything else.

import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { connect } from 'node:net'
import { createInterface } from 'node:readline'
import { MyelinError } from '@myelin/base'
import { homeSocket, noAnswer, outdated } from './one-call.ts'

const understood = ['status', 'health', 'nat', 'down']

export interface CallOptions {
  readonly signal?: AbortSignal | undefined
}

export interface CommandConnection extends AsyncDisposable {
  /** False after the agent has gone. Further calls fail then. */
  readonly isOpen: boolean
  call(method: string, params: object, options?: CallOptions): Promise<unknown>
  follow(method: string, params: object, options?: CallOptions): Promise<AsyncIterable<unknown>>
}

/** Undefined if no such agent runs in the home. */
export async function connectEarlier(home: string): Promise<CommandConnection | undefined> {
  const path = homeSocket(home, 'control.sock')
  if (!existsSync(path)) return undefined
  const socket = connect(path).on('error', () => {})
  if (!(await once(socket, 'connect').catch(() => false))) return undefined
  socket.resume()
  return {
    get isOpen() {
      return !socket.destroyed
    },
    call: async (method, _params, { signal } = {}) => {
      if (!understood.includes(method)) throw outdated(home)
      return await ask(path, method, signal)
    },
    follow: () => Promise.reject(outdated(home)),
    [Symbol.asyncDispose]: async () => void socket.destroy(),
  }
}

async function ask(path: string, method: string, signal?: AbortSignal): Promise<unknown> {
  const socket = connect({ path, signal })
  socket.write(`${JSON.stringify({ id: 1, method, params: {} })}\n`)
  const lines = createInterface({ input: socket })[Symbol.asyncIterator]()
  const { value } = await lines.next().catch(() => ({ value: undefined }))
  socket.destroy()
  signal?.throwIfAborted()
  if (value === undefined) throw noAnswer()
  const { result, error } = JSON.parse(value)
  if (error !== undefined) throw new MyelinError(error.code, error.message, error)
  return result
}
