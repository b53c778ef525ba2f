// The HTTP server of A2A agents. Each has its card at `/.well-known/agent-card.json` below its own
// path, and both bindings there, too. Pages of other sites cannot reach it (DNS rebinding).

import { createHash } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { ServerOptions } from 'node:https'
import { AgentCard } from '@a2a-js/sdk'
import type { Clock, Logger } from '@myelin/base'
import { checkedVerdict } from '@myelin/base'
import { type HttpHandler, serveHttp, visitorFault } from '@myelin/base/http'
import type { PublicCardKey } from './card-key.ts'
import { headerOf, writeJson } from './http-answer.ts'
import { answerHttpJson } from './http-json.ts'
import { answerJsonRpc } from './json-rpc.ts'
import { connectionsMax, requestMs } from './limits.ts'
import type { A2aService } from './service.ts'

const cardPath = '/.well-known/agent-card.json'
export const keysPath = '/.well-known/jwks.json'

export interface AgentsServerOptions {
  /** 127.0.0.1 by default. */
  readonly host?: string | undefined
  readonly port: number
  /** Host names by which clients may call the server, beside its address. */
  readonly names?: readonly string[] | undefined
  readonly tls?: Pick<ServerOptions, 'key' | 'cert' | 'ca' | 'requestCert'> | undefined
  /** Returns the name of the client, or undefined if it may not call. */
  readonly callerOf: (request: IncomingMessage) => string | undefined
  /** The agents by their names in the path. The one with an empty name is at the root. */
  readonly agents: (url: string) => Promise<ReadonlyMap<string, A2aService>>
  /** The keys that have signed the cards. */
  readonly keys: readonly PublicCardKey[]
  readonly clock: Clock
  readonly logger: Logger
}

/** Rejects with the error of the system if the port is taken. */
export async function serveAgents(
  options: AgentsServerOptions,
): Promise<AsyncDisposable & { readonly url: string }> {
  const { host = '127.0.0.1', port, names, logger } = options
  const tls = options.tls && { ...options.tls, rejectUnauthorized: false }
  let agents: ReadonlyMap<string, A2aService> = new Map()
  // The cards are made and signed at each start.
  const served = { ...options, modifiedMs: Math.floor(options.clock.wallMs() / 1000) * 1000 }
  const answer: HttpHandler = async (request, response, address) => {
    const fault = visitorFault(request, { address, names })
    if (fault === undefined) await serve(request, response, agents, served)
    else writeJson(response, fault.status, problem(fault.status, fault.message))
  }
  await using open = new AsyncDisposableStack()
  const server = { host, port, tls, requestMs, connectionsMax, logger, name: 'a2a' }
  const { url } = open.use(await serveHttp(server, answer))
  agents = await options.agents(url)
  const opened = open.move()
  return { url, [Symbol.asyncDispose]: () => opened.disposeAsync() }
}

async function serve(
  request: IncomingMessage,
  response: ServerResponse,
  agents: ReadonlyMap<string, A2aService>,
  { callerOf, clock, keys, modifiedMs }: AgentsServerOptions & { readonly modifiedMs: number },
): Promise<void> {
  const url = URL.parse(request.url ?? '/', 'http://localhost')
  if (url === null) return writeJson(response, 400, problem(400, 'the path is malformed'))
  if (url.pathname === keysPath) return writeJson(response, 200, { keys })
  const [, name = '', rest = ''] = /^\/([^/]*)(.*)$/.exec(url.pathname) ?? []
  const named = agents.get(decodeName(name))
  const service = named ?? agents.get('')
  const path = named === undefined || name === '' ? url.pathname : rest
  if (service === undefined) return writeJson(response, 404, problem(404, 'there is no such agent'))
  if (path === cardPath && (request.method === 'GET' || request.method === 'HEAD'))
    return writeCard(request, response, service.card, modifiedMs)
  const caller = checkedVerdict('callerOf', callerOf(request))
  if (caller === undefined || caller === false) {
    response.setHeader('www-authenticate', 'Bearer')
    return writeJson(
      response,
      401,
      problem(401, 'send a valid token as "Authorization: Bearer TOKEN"'),
    )
  }
  const exchange = { request, response, url, service, caller, clock }
  const isRoot = path === '/' || path === ''
  if (isRoot && request.method === 'POST') await answerJsonRpc(exchange)
  else await answerHttpJson(exchange, path)
}

/** Clients may keep the card for a while and ask whether it has changed (§8.6). */
function writeCard(
  request: IncomingMessage,
  response: ServerResponse,
  card: AgentCard,
  modifiedMs: number,
): void {
  const json = AgentCard.toJSON(card)
  const digest = createHash('sha256').update(JSON.stringify(json)).digest('base64url')
  const tag = `"${digest.slice(0, 22)}"`
  response.setHeader('etag', tag)
  response.setHeader('cache-control', 'public, max-age=300')
  response.setHeader('last-modified', new Date(modifiedMs).toUTCString())
  const tags = headerOf(request, 'if-none-match')
  // RFC 9110 §13.1.3: the date counts only without tags.
  const isKnown =
    tags === ''
      ? Date.parse(headerOf(request, 'if-modified-since')) >= modifiedMs
      : tags.split(',').some((one) => ['*', tag, `W/${tag}`].includes(one.trim()))
  if (isKnown) response.writeHead(304).end()
  else writeJson(response, 200, json)
}

function decodeName(name: string): string {
  try {
    return decodeURIComponent(name)
  } catch {
    return name
  }
}

function problem(code: number, message: string) {
  const status = code === 401 ? 'UNAUTHENTICATED' : code === 404 ? 'NOT_FOUND' : 'INVALID_ARGUMENT'
  return { error: { code, status, message } }
}
