// An HTTP server for programs and browsers on this machine. It listens on loopback only, and answers
// neither other machines nor pages of other origins. What it offers is decided by its routes.

import type { IncomingMessage, ServerResponse } from 'node:http'
import { type Logger, misdirectedStatus, parseBoundedJson } from '@myelin/base'
import { readHttpBody, serveHttp } from '@myelin/base/http'
import { localBodyBytesMax, localConnectionsMax, localRequestMs } from './limits.ts'
import { faultOfRequest, type RequestFault } from './request-check.ts'

/** Answers the requests for some paths. Returns false if it has nothing there. */
export interface LocalRoutes {
  answer(request: IncomingMessage, response: ServerResponse, path: string): Promise<boolean>
}

export interface LocalServerOptions {
  /** 0 picks a free one. */
  readonly port: number
  readonly routes: readonly LocalRoutes[]
  readonly logger: Logger
}

export interface LocalServer extends AsyncDisposable {
  /** Such as `http://127.0.0.1:7435`. */
  readonly url: string
  readonly port: number
}

const refusals: Readonly<Record<RequestFault, readonly [status: number, text: string]>> = {
  host: [misdirectedStatus, 'This server answers only to localhost and 127.0.0.1.\n'],
  origin: [403, 'This server does not answer to pages of other origins.\n'],
}

/** Starts the server. Rejects with the system's error if the port is taken. */
export async function serveLocally(options: LocalServerOptions): Promise<LocalServer> {
  const { port, routes, logger } = options
  const limits = { requestMs: localRequestMs, connectionsMax: localConnectionsMax }
  const server = { host: '127.0.0.1', port, ...limits, logger, name: 'local' }
  return await serveHttp(server, async (request, response, address) => {
    response.setHeader('cache-control', 'no-store')
    response.setHeader('x-content-type-options', 'nosniff')
    const fault = faultOfRequest(request.method, request.headers, address)
    if (fault !== undefined) refuse(response, ...refusals[fault])
    else await answer(routes, request, response)
  })
}

/** Answers with one line of text. */
export function refuse(response: ServerResponse, status: number, text: string): void {
  response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8' }).end(text)
}

/** Returns undefined for a body that is too long. */
export async function readBody(request: IncomingMessage): Promise<Buffer | undefined> {
  // The request stays open, so that it can be refused.
  const body = await readHttpBody(request.iterator({ destroyOnReturn: false }), localBodyBytesMax)
  return body && Buffer.from(body.buffer, 0, body.length)
}

/** Returns undefined for a body that is too long, too deep or no JSON object. */
export async function readJson(request: IncomingMessage): Promise<object | undefined> {
  const parsed = parseBoundedJson(String((await readBody(request)) ?? ''))
  const value = parsed.ok ? parsed.value : undefined
  return typeof value === 'object' && value !== null ? value : undefined
}

async function answer(
  routes: readonly LocalRoutes[],
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const path = request.url?.split('?', 1)[0] ?? '/'
  for (const part of routes) if (await part.answer(request, response, path)) return
  refuse(response, 404, 'There is nothing here.\n')
}
