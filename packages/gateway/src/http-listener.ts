// Starts and ends the HTTP servers of gateways, and keeps a fault within the request that caused it.

import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { describeError, type Logger } from '@myelin/base'

export interface HttpListener extends AsyncDisposable {
  /** The IP address, as the socket reports it. */
  readonly address: string
  readonly port: number
  /** Address and port, as they stand in a URL. */
  readonly host: string
}

export interface HttpLog {
  readonly logger: Logger
  /** The first word of the events in the log, such as `a2a`. */
  readonly name: string
}

/**
 * Whatever `answer` throws ends that request with the status 500 and is logged. Refusals are logged
 * at the level debug, because any client can cause them.
 */
export function guardRequests(
  { logger, name }: HttpLog,
  answer: (request: IncomingMessage, response: ServerResponse) => void | Promise<void>,
): RequestListener {
  return async (request, response) => {
    const failed = (error: unknown) => {
      // Clients leave whenever they like.
      const level = request.socket?.destroyed === false ? 'warn' : 'debug'
      logger.log(level, `${name}-request-failed`, { reason: describeError(error) })
    }
    response.on('error', failed)
    response.once('finish', () => {
      const status = response.statusCode
      if (status >= 400) logger.log('debug', `${name}-request-refused`, { status })
    })
    try {
      await answer(request, response)
    } catch (error) {
      failed(error)
      if (response.headersSent) response.destroy()
      else
        response
          .writeHead(500, { 'content-type': 'text/plain; charset=utf-8' })
          .end('The server could not answer. See its log.\n')
    }
  }
}

/** Resolves when the server listens. Rejects with the error of the system if the port is taken. */
export async function listenHttp(
  server: Server,
  { host, port, logger, name }: { readonly host: string; readonly port: number } & HttpLog,
): Promise<HttpListener> {
  const opened = Promise.withResolvers<void>()
  server.once('error', opened.reject)
  server.listen(port, host, opened.resolve)
  await opened.promise
  // Accepting a connection fails when the process has no more file descriptors.
  server.on('error', (error) =>
    logger.log('warn', `${name}-accept-failed`, { reason: describeError(error) }),
  )
  const { address, family, port: taken } = server.address() as AddressInfo
  return {
    address,
    port: taken,
    host: `${family === 'IPv6' ? `[${address}]` : address}:${taken}`,
    [Symbol.asyncDispose]: async () => {
      const closed = new Promise<void>((resolve) => server.close(() => resolve()))
      server.closeAllConnections()
      await closed
    },
  }
}
