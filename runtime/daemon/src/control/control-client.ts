// The client of the control endpoint (control.ts).

import { LineReader, MyelinError, shellWord } from '@myelin/base'
import { NodeError, reasonOfFault } from '@myelin/feature'
import { followPages, type ItemOf, toJsonForm } from '@myelin/feature/calls'
import { type ByteStream, dialSocket, TransportError } from '@myelin/transport'
import { socketPath } from '@myelin/transport/socket-path'
import { encodeControlLine, parseControlResponse } from './control-lines.ts'
import type { ControlFault, ControlMethod, ControlMethods } from './control-protocol.ts'
import { controlLineBytesMax } from './limits.ts'
import { TurnWriter } from './turn-writer.ts'

/** Calls the methods of a daemon through its socket, or of an agent in this process. */
export interface Control extends AsyncDisposable {
  /** False after the daemon has gone. Further calls fail then. */
  readonly isOpen: boolean
  /** Rejects with the error of the method and its code. */
  call<Method extends ControlMethod>(
    method: Method,
    params: ControlMethods[Method]['params'],
    options?: { readonly signal?: AbortSignal | undefined },
  ): Promise<ControlMethods[Method]['result']>
  /** Resolves when a method that streams has begun. Leaving the loop ends it. */
  follow<Method extends ControlMethod>(
    method: Method,
    params: ControlMethods[Method]['params'],
    options?: { readonly signal?: AbortSignal | undefined },
  ): Promise<AsyncIterableIterator<ItemOf<ControlMethods[Method]['result']>>>
}

/** Connects to the daemon of a home. Throws `NODE_DAEMON_ABSENT` if none is running. */
export async function connectControl(home: string): Promise<Control> {
  try {
    return new ControlClient(await dialSocket(socketPath(home, 'control.sock')))
  } catch (cause) {
    if (!(cause instanceof TransportError)) throw cause
    // A path is too long only if its folder does not exist.
    if (cause.code !== 'TRANSPORT_REFUSED' && cause.code !== 'TRANSPORT_ADDRESS') throw cause
    const message = `the agent in ${home} is not running; start it with: myelin up --home ${shellWord(home)}`
    throw new NodeError('NODE_DAEMON_ABSENT', message, { cause, kind: 'usage' })
  }
}

interface PendingCall {
  resolve(result: unknown): void
  reject(error: unknown): void
}

class ControlClient implements Control {
  readonly #stream: ByteStream
  readonly #writer: TurnWriter
  readonly #reader = new LineReader(controlLineBytesMax)
  readonly #pending = new Map<number, PendingCall>()
  readonly #closed = Promise.withResolvers<void>()
  #nextId = 1
  #failure: NodeError | undefined

  constructor(stream: ByteStream) {
    this.#stream = stream
    this.#writer = new TurnWriter(stream)
    stream.attach({
      data: (chunk) => {
        if (!this.#reader.push(chunk, (line) => this.#take(line)))
          this.#fail('it sent a line that is too long')
      },
      drain: () => {},
      end: () => this.#fail('it closed the connection; see its log'),
      closed: () => {
        this.#fail('it closed the connection; see its log')
        this.#closed.resolve()
      },
    })
  }

  get isOpen(): boolean {
    return this.#failure === undefined
  }

  call<Method extends ControlMethod>(
    method: Method,
    params: ControlMethods[Method]['params'],
    { signal }: { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<ControlMethods[Method]['result']> {
    if (signal?.aborted) return Promise.reject(signal.reason)
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    const id = this.#nextId
    this.#nextId += 1
    const line = encodeControlLine({ id, method, params: toJsonForm(params) })
    if (line.length > controlLineBytesMax) {
      const message = `a call can have at most ${controlLineBytesMax} bytes; send less at once`
      return Promise.reject(new NodeError('NODE_CONTROL', message, { kind: 'usage' }))
    }
    return new Promise((resolve, reject) => {
      const onAbort = () => this.#settle(id)?.reject(signal?.reason)
      const release = () => signal?.removeEventListener('abort', onAbort)
      this.#pending.set(id, {
        resolve: (result) => {
          release()
          // The daemon has the same version and user, so its answers have the form that their method declares.
          resolve(result as ControlMethods[Method]['result'])
        },
        reject: (error) => {
          release()
          reject(error)
        },
      })
      signal?.addEventListener('abort', onAbort, { once: true })
      this.#writer.write(line)
    })
  }

  readonly follow: Control['follow'] = (method, params, { signal } = {}) =>
    followPages(
      this.call.bind(this) as never,
      { flow: this.#nextId, method, params },
      signal,
    ) as never

  async [Symbol.asyncDispose](): Promise<void> {
    this.#fail('the caller closed the connection')
    await this.#closed.promise
  }

  #take(line: Uint8Array): void {
    const response = parseControlResponse(line)
    if (response === undefined) {
      this.#fail('it does not speak the control protocol')
      return
    }
    const { id } = response
    const call = id === null ? undefined : this.#settle(id)
    if ('result' in response) call?.resolve(response.result)
    else if (call !== undefined) call.reject(errorOf(response.error))
    // An error without a call id concerns all open calls.
    else if (id === null) this.#rejectAll(errorOf(response.error))
  }

  #settle(id: number): PendingCall | undefined {
    const call = this.#pending.get(id)
    this.#pending.delete(id)
    return call
  }

  #fail(problem: string): void {
    if (this.#failure !== undefined) return
    const message = `the daemon did not answer: ${problem}`
    this.#failure = new NodeError('NODE_CONTROL', message, { kind: 'recoverable' })
    this.#rejectAll(this.#failure)
    this.#writer.flush()
    this.#stream.destroy()
  }

  #rejectAll(error: MyelinError): void {
    for (const id of [...this.#pending.keys()]) this.#settle(id)?.reject(error)
  }
}

function errorOf(fault: ControlFault): MyelinError {
  return new MyelinError(fault.code, fault.message, { kind: fault.kind, ...reasonOfFault(fault) })
}
