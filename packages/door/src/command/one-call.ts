// One call of a command to a running agent. It loads next to nothing, for programs that start often or stay long, such
// as hooks and the MCP servers of coding agents.

import { on, once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { join, resolve } from 'node:path'
import { type ErrorKind, MyelinError, NodeError, shellWord } from '@myelin/base'
import { socketPath } from '@myelin/transport/socket-path'
import { type DoorFrame, decodeFrame, encodeFrame, json, op } from '../protocol/door-frame.ts'
import { doorVersion } from '../protocol/limits.ts'
import { doorKey } from './door-key.ts'

export interface Call {
  readonly method: string
  readonly params: object
  readonly signal?: AbortSignal | undefined
}

/** What `net.connect` takes to reach a socket of a home: the file, by a short name if its path is long, or on Windows the pipe. */
export function homeSocket(
  home: string,
  name = 'door.sock',
  platform: NodeJS.Platform = process.platform,
): string {
  if (platform === 'win32') return `\\\\.\\pipe\\${join(resolve(home), name)}`
  return socketPath(home, name, platform)
}

/** Rejects with the error of the method, with `NODE_DAEMON_ABSENT`, or with `NODE_CONTROL` if the agent does not answer. */
export async function callAgent(home: string, method: string, params: object): Promise<unknown> {
  const { result, socket } = await openCall(home, { method, params })
  socket.destroy()
  return result
}

/** The same for a method that takes the connection over. The socket then has the bytes behind the answer. */
export async function openCall(
  home: string,
  { method, params, signal }: Call,
): Promise<{ readonly result: unknown; readonly socket: Socket }> {
  const socket = connect({ path: homeSocket(home), signal })
  try {
    await once(socket, 'connect').catch((cause: unknown) => {
      signal?.throwIfAborted()
      throw notRunning(home, cause)
    })
    const options = JSON.stringify({ version: doorVersion, key: doorKey(home) })
    socket.write(encodeFrame({ op: op.hello, id: 1, options }))
    socket.write(encodeFrame({ op: op.call, id: 2, type: method, ...json(params) }))
    for await (const { op: code, id, payload } of framesOf(socket)) {
      if (code === op.answer && id === 2) return { result: JSON.parse(`${payload}`), socket }
      if (code !== op.fail) continue
      const fault: Fault = JSON.parse(`${payload}`)
      // An agent that knows keys gives a reason if it refuses one.
      if (id === 0 && fault.reason === undefined) throw outdated(home)
      throw new MyelinError(fault.code, fault.message, fault)
    }
    throw noAnswer()
  } catch (error) {
    socket.destroy()
    signal?.throwIfAborted()
    throw error
  }
}

interface Fault {
  readonly code: string
  readonly message: string
  readonly kind: ErrorKind
  readonly reason?: string
}

/** Reads no byte beyond the frame that it gives. */
async function* framesOf(socket: Socket): AsyncGenerator<DoorFrame> {
  let head: Buffer | null = null
  try {
    for await (const _ of on(socket, 'readable', { close: ['close'] })) {
      for (head ??= socket.read(4); head?.length === 4; head = socket.read(4)) {
        const rest: Buffer | null = socket.read(head.readUInt32BE())
        if (rest === null) break
        const frame = decodeFrame(Buffer.concat([head, rest]))
        if (!frame.ok || rest.length < head.readUInt32BE()) return
        yield frame.value
      }
    }
  } catch (cause) {
    throw noAnswer(cause)
  }
}

export function notRunning(home: string, cause: unknown): NodeError {
  const message = `the agent in ${home} is not running; start it with: myelin up --home ${shellWord(home)}`
  return new NodeError('NODE_DAEMON_ABSENT', message, { cause, kind: 'usage' })
}

export function noAnswer(cause?: unknown): NodeError {
  const message = 'the daemon did not answer: it closed the connection; see its log'
  return new NodeError('NODE_CONTROL', message, { cause, kind: 'recoverable' })
}

export function outdated(home: string): NodeError {
  const hint = `stop it with "myelin down --home ${shellWord(home)}", and start it again`
  const message = `the agent in ${home} still runs an earlier release of Myelin; to upgrade it, ${hint}`
  return new NodeError('NODE_DAEMON_RUNS', message, { kind: 'usage', reason: 'outdated' })
}
