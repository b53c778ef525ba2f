// Hands a plain HTTP request to a proxy (RFC 9112 §3.2.2), because most proxies refuse CONNECT to
// port 80. The proxy reads the request and could answer instead of the server.

import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { problemOf } from '../errors.ts'
import { directConnectMs } from '../limits.ts'
import type { ProxyChoice } from '../proxy/proxy-choice.ts'
import { type LoginAttempt, proxyLogins } from '../proxy/proxy-logins.ts'
import { failureOf, secureProxy } from '../tcp/http-connect.ts'
import { dialHttp } from './http-dial.ts'
import { HttpError } from './http-error.ts'
import { connectionPool, type Exchange, exchange } from './http-exchange.ts'
import { proxyGraceMs } from './limits.ts'

export interface Forwarding extends Omit<Exchange, 'dial'> {
  readonly url: URL
  readonly proxy: ProxyChoice
  dialDirectly(signal: AbortSignal): Promise<Socket>
}

/** With these, a proxy says that it will not or cannot reach the server. */
const proxyStatuses: readonly number[] = [403, 502, 503, 504]

/** Rejects with `HttpError`. */
export function forward(parts: Forwarding): Promise<IncomingMessage> {
  return parts.proxy.isFallback ? askEither(parts) : askProxy(parts)
}

/**
 * The proxy is asked if no direct connection has opened in time. A GET then takes both routes, and the first
 * success counts. Another request takes the direct one only if the proxy has failed, or stays silent.
 */
async function askEither(parts: Forwarding): Promise<IncomingMessage> {
  const [own, other] = [new AbortController(), new AbortController()]
  const ownSignal = AbortSignal.any([parts.signal, own.signal])
  const isRepeatable = parts.options.method === 'GET'
  const { promise: isProxyDue, resolve: decide } = Promise.withResolvers<boolean>()
  const timer = setTimeout(decide, directConnectMs, true)
  let proxied: Promise<IncomingMessage> | undefined
  const grace = (): Promise<void> => sleep(proxyGraceMs, undefined, { ref: false })
  const dial = async (): Promise<Socket> => {
    const socket = (await parts.dialDirectly(ownSignal)).on('error', () => {})
    if (proxied === undefined || isRepeatable) return socket
    if (!(await Promise.race([proxied.catch(() => {}), grace()]))) return socket
    socket.destroy()
    throw new HttpError('aborted', 'the proxy has answered')
  }
  const observe: Exchange['observe'] = (request) => request.once('socket', () => decide(false))
  const direct = exchange({ ...parts, signal: ownSignal, dial, observe })
  direct.catch(() => decide(true))
  const isAsked = await isProxyDue
  clearTimeout(timer)
  if (!isAsked || parts.signal.aborted) return await direct
  proxied = askProxy({ ...parts, signal: AbortSignal.any([parts.signal, other.signal]) })
  // A proxy that does not know the server may answer with an error of its own.
  const weighed = proxied.then(async (answer) => {
    const isDoubtful = isRepeatable && (answer.statusCode ?? 0) >= 400
    if (isDoubtful) await Promise.race([direct.catch(() => {}), grace()])
    return answer
  })
  try {
    const [answer, loser] = await Promise.any([
      direct.then((one) => [one, other] as const),
      weighed.then((one) => [one, own] as const),
    ])
    loser.abort()
    return answer
  } catch (error) {
    const [first, second] = (error as AggregateError).errors as [HttpError, HttpError]
    const reason = `${second.message}; directly, ${first.message}`
    throw new HttpError(first.fault, reason, { cause: first.cause, proxyReason: reason })
  }
}

async function askProxy({
  url,
  proxy,
  options,
  body,
  signal,
}: Forwarding): Promise<IncomingMessage> {
  if (!proxy.server.ok)
    throw new HttpError('unreached', proxy.server.fault, { proxyReason: proxy.server.fault })
  const server = proxy.server.value
  const failure = (
    reason: string,
    { fault = 'unreached', cause }: Partial<HttpError> = {},
  ): HttpError => {
    const proxyReason = `through ${server.name}, ${reason}`
    return new HttpError(fault, proxyReason, { cause, proxyReason })
  }
  const dial = async (): Promise<Socket> => {
    const raw = await dialHttp({ host: server.host, port: server.port, signal })
    return server.isTls ? secureProxy(raw, server) : raw
  }
  const destination = `${url.hostname}:${url.port || 80}`
  const login: LoginAttempt = await proxyLogins
    .begin(server, { what: '', destination, signal })
    .catch((error: Error) => {
      throw failure(problemOf(error))
    })
  const path = `${url.origin}${url.pathname}${url.search}`
  // A stored revocation list would hide a new revocation (RFC 9111 §5.2.1.4).
  const fields = { ...options.headers, 'cache-control': 'no-cache', ...login.headers }
  const asked = { ...options, path, headers: fields }
  const answer = await exchange({
    options: asked,
    body,
    pool: connectionPool(0),
    dial,
    signal,
  }).catch((error: HttpError) => {
    login.end()
    const code = error.code ?? error.message
    const isDown = error.fault === 'unreached'
    throw failure(
      isDown ? `the proxy cannot be reached; check ${proxy.source} (${code})` : failureOf(code),
      error,
    )
  })
  const { statusCode: status = 0, headers } = answer
  const refusal = login.end({ status, challenge: headers['proxy-authenticate'] })
  if (refusal === undefined && !proxyStatuses.includes(status)) return answer
  answer.destroy()
  throw failure(
    refusal ??
      `the proxy does not pass the request on, or the server itself refuses it (HTTP ${status})`,
  )
}
