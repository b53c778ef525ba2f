// Sends one request and waits for the head of its final answer. Whatever the server does, the promise
// settles at the latest when the signal aborts.

import { addAbortListener } from 'node:events'
import type { Agent, ClientRequest, IncomingMessage, RequestOptions } from 'node:http'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { nodeHttp } from '@myelin/base/system'
import { HttpError, httpErrorOf } from './http-error.ts'
import { interimsMax } from './limits.ts'

export interface Exchange {
  readonly options: RequestOptions
  readonly body: string | Uint8Array | undefined
  /** From `connectionPool`. */
  readonly pool: Agent
  /** Called if the pool has no idle connection. It has to reject when the signal aborts. */
  dial(): Promise<Socket>
  /** It also ends the body of the answer. */
  readonly signal: AbortSignal
  readonly observe?: ((request: ClientRequest) => void) | undefined
}

/** Keeps idle connections for `idleMs`, which may be 0 or infinite. They keep no process alive. `always` dials for requests of others. */
export function connectionPool(idleMs: number, always?: Exchange['dial']): Agent {
  const timeout = Number.isFinite(idleMs) ? idleMs : 0
  const pool = new (nodeHttp().Agent)(idleMs > 0 ? { keepAlive: true, timeout } : {})
  const createConnection = (
    { dial }: Pick<Exchange, 'dial'>,
    done: (error: Error | null, socket?: Duplex) => void,
  ): void => void (always ?? dial)().then((socket) => done(null, socket), done)
  return Object.assign(pool, { createConnection })
}

/** Rejects with `HttpError`. */
export function exchange(parts: Exchange): Promise<IncomingMessage> {
  const { options, body, pool, dial, signal, observe } = parts
  return new Promise((resolve, reject) => {
    const request = nodeHttp().request({ ...options, agent: pool, dial } as RequestOptions)
    const fail = (reason: string): void => {
      const error = new HttpError('broken', reason)
      reject(error)
      request.destroy(error)
    }
    const aborting = addAbortListener(signal, () =>
      request.destroy(httpErrorOf('aborted', signal.reason)),
    )
    let interims = 0
    request.on('information', () => {
      interims += 1
      if (interims > interimsMax) fail('the server sends interim answers without end')
    })
    // Without this listener, Node.js hangs up after the status 101 and reports no error.
    request.once('upgrade', (_answer, socket) => {
      socket.destroy()
      fail('the server answers with 101')
    })
    request.once('response', (answer) => {
      // A body that is left unread may still fail.
      answer.on('error', () => {})
      if (answer.statusCode === 101) fail('the server answers with 101')
      else resolve(answer)
    })
    request.on('error', (error) => reject(httpErrorOf('broken', error)))
    request.once('close', () => {
      aborting[Symbol.dispose]()
      reject(new HttpError('broken', 'the connection has ended without an answer'))
    })
    observe?.(request)
    request.end(body)
  })
}
