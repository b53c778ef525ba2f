// The HTTP client of all parts of Myelin. It follows no redirect, accepts no change of protocol, and
// leaves through the proxy of the settings or the environment. One time limit covers a request from
// the name lookup to the last byte of its answer.

import { addAbortListener } from 'node:events'
import type { Agent, ClientRequest, IncomingHttpHeaders, IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { createSecureContext, type SecureContext, type TLSSocket, type TlsOptions } from 'node:tls'
import { urlToHttpOptions } from 'node:url'
import { fipsTlsOptions } from '@myelin/base/fips-tls'
import { readHttpBody } from '@myelin/base/http'
import { systemClock } from '@myelin/base/system'
import { isBypassed } from '../proxy/bypass-list.ts'
import type { ProxyChoice } from '../proxy/proxy-choice.ts'
import { dialHttp, type HttpDial } from './http-dial.ts'
import { HttpError, httpErrorOf } from './http-error.ts'
import { connectionPool, exchange } from './http-exchange.ts'
import { forward } from './http-forward.ts'
import { httpProxies } from './http-proxies.ts'
import type { HttpRules } from './http-rules.ts'
import { connectMsMax } from './limits.ts'

export type ClientTls = {
  readonly [Name in 'ca' | 'cert' | 'key' | 'rejectUnauthorized']?: TlsOptions[Name] | undefined
}

export interface HttpClientOptions {
  readonly rules?: HttpRules | undefined
  readonly tls?: ClientTls | undefined
  /** Decides on a server after the handshake. Nothing is sent before it has said yes. */
  readonly isTrusted?: ((socket: TLSSocket) => Promise<boolean>) | undefined
  /**
   * The IP addresses that the caller has checked. Connections lead only there, and a proxy is asked for
   * one of them, and never for the name.
   */
  readonly addresses?: readonly string[] | undefined
  /** How long an idle connection is kept, in ms. By default each request has its own. */
  readonly idleMs?: number | undefined
  /**
   * Hands requests for `http:` to a proxy as they are, instead of asking for a connection. Set it only
   * if they may arrive twice.
   */
  readonly forwardsPlain?: boolean | undefined
  /**
   * Its paths or bodies hold credentials; those in headers are noticed without this. A proxy could read
   * them in a request for `http:`, so only one that the rules name gets them.
   */
  readonly hasCredentials?: boolean | undefined
  /** With NODE_USE_ENV_PROXY or --use-env-proxy, it takes the proxy that `fetch` takes, unless the rules name one. */
  readonly followsFetch?: boolean | undefined
}

export interface HttpRequest {
  readonly method?: string | undefined
  readonly headers?: Readonly<Record<string, string>> | undefined
  readonly body?: string | Uint8Array | undefined
  /** With `Infinity`, only the connection has a limit, and the signal has to end the rest. */
  readonly timeoutMs: number
  readonly signal?: AbortSignal | undefined
  /** Gets the request before it is sent, to measure it. Not with `forwardsPlain`. */
  readonly observe?: ((request: ClientRequest) => void) | undefined
}

export interface HttpAnswer {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly body: Uint8Array
}

/** Its methods throw `HttpError`. */
export class HttpClient implements Disposable {
  readonly #options: HttpClientOptions
  readonly #proxies: Readonly<Record<'plain' | 'tls', ProxyChoice | undefined>>
  readonly #pools: Readonly<Record<'plain' | 'tls', Agent>>
  /** Each ends one request in flight. */
  readonly #stops = new Set<AbortController>()
  readonly #direct = new Set<string>()
  #context: SecureContext | undefined

  /** Reads the environment. Throws `TRANSPORT_OPTION` for wrong options of the proxy. */
  constructor(options: HttpClientOptions = {}) {
    const { rules = {}, idleMs = 0, followsFetch = false } = options
    this.#options = options
    this.#proxies = httpProxies(rules, followsFetch)
    this.#pools = { plain: connectionPool(idleMs), tls: connectionPool(idleMs) }
  }

  /** Returns the whole answer, whatever its status. */
  async ask(
    url: string | URL,
    request: HttpRequest & { readonly bytesMax: number },
  ): Promise<HttpAnswer> {
    const { answer, signal } = await this.#send(url, request)
    let body: Uint8Array | undefined
    try {
      body = await readHttpBody(answer, request.bytesMax)
      // A body without a length ends with its connection, also if the time limit has cut that.
      signal.throwIfAborted()
    } catch (error) {
      throw httpErrorOf('broken', signal.reason ?? error)
    }
    const { statusCode: status = 0, headers } = answer
    if (body === undefined) throw new HttpError('oversize', 'the answer is too large', { status })
    return { status, headers, body }
  }

  /** Resolves with the head of the answer. The caller limits what it keeps of the body, and reads or destroys it. */
  async open(url: string | URL, request: HttpRequest): Promise<IncomingMessage> {
    return (await this.#send(url, request)).answer
  }

  /** For a library that sends its own requests to this URL: its connections follow the same rules. The caller destroys it. */
  agentFor(url: URL): Agent {
    const route = this.#routeTo(url, {})
    const pool = connectionPool(this.#options.idleMs ?? 0, () =>
      dialHttp({ ...route, signal: AbortSignal.timeout(connectMsMax) }),
    )
    const defaultPort = url.protocol === 'https:' ? 443 : 80
    return Object.assign(pool, { protocol: url.protocol, defaultPort })
  }

  /** Ends the requests in flight and the idle connections. */
  [Symbol.dispose](): void {
    for (const stop of this.#stops) stop.abort(new HttpError('aborted', 'the client was closed'))
    for (const pool of Object.values(this.#pools)) pool.destroy()
  }

  async #send(
    url: string | URL,
    request: HttpRequest,
  ): Promise<{ readonly answer: IncomingMessage; readonly signal: AbortSignal }> {
    const { timeoutMs, signal: given } = request
    const aborted = (): HttpError =>
      new HttpError('aborted', 'the request was aborted', { cause: given?.reason })
    if (given?.aborted) throw aborted()
    const stop = new AbortController()
    const late = (): void =>
      stop.abort(new HttpError('timeout', `there was no answer within ${timeoutMs} ms`))
    const timer = Number.isFinite(timeoutMs) ? systemClock.setTimer(timeoutMs, late) : undefined
    const aborting = given && addAbortListener(given, () => stop.abort(aborted()))
    const release = (): void => {
      timer?.cancel()
      aborting?.[Symbol.dispose]()
      this.#stops.delete(stop)
    }
    this.#stops.add(stop)
    try {
      const answer = await this.#exchange(new URL(url), request, stop.signal)
      if (answer.closed) release()
      else answer.once('close', release)
      return { answer, signal: stop.signal }
    } catch (cause) {
      release()
      throw failureOf(httpErrorOf('broken', cause), stop.signal.reason)
    }
  }

  #exchange(url: URL, request: HttpRequest, signal: AbortSignal): Promise<IncomingMessage> {
    const { addresses, forwardsPlain } = this.#options
    const { method = 'GET', headers, body, observe } = request
    const route = this.#routeTo(url, headers)
    const { host, port, proxy } = route
    const isTls = url.protocol === 'https:'
    const defaultPort = isTls ? 443 : 80
    // The dial brings TLS, so the pool sees plain HTTP.
    const target = { protocol: 'http:', port, defaultPort }
    const options = { ...urlToHttpOptions(url), ...target, method, headers }
    const parts = { options, body, pool: this.#pools[isTls ? 'tls' : 'plain'], signal }
    if (proxy !== undefined && forwardsPlain && !isTls && addresses === undefined) {
      const dialDirectly = (ended: AbortSignal): Promise<Socket> =>
        dialHttp({ host, port, signal: ended })
      return forward({ ...parts, url, proxy, dialDirectly })
    }
    return exchange({ ...parts, dial: () => dialHttp({ ...route, signal }), observe })
  }

  #routeTo(url: URL, headers: HttpRequest['headers']): Omit<HttpDial, 'signal'> {
    const { addresses, hasCredentials, isTrusted, tls: own } = this.#options
    if (!/^https?:$/.test(url.protocol))
      throw new HttpError('broken', 'the URL is not http or https')
    if (addresses?.length === 0)
      throw new HttpError('unreached', 'its host has no address at the moment')
    const isTls = url.protocol === 'https:'
    const defaultPort = isTls ? 443 : 80
    const [host, port] = [url.hostname.replace(/^\[|\]$/g, ''), Number(url.port || defaultPort)]
    if (!isTls && isTrusted !== undefined)
      throw new HttpError(
        'handshake',
        'the server cannot be verified, because the URL is not https',
      )
    const chosen = this.#proxies[isTls ? 'tls' : 'plain']
    const isExposed = !isTls && (hasCredentials || showsCredentials(url, headers))
    const isDirect =
      chosen === undefined ||
      (isExposed && chosen.isFallback) ||
      [host, ...(addresses ?? [])].some((one) => isBypassed(one, chosen.bypass))
    const proxy = isDirect ? undefined : chosen
    const rejectUnauthorized =
      own?.rejectUnauthorized ?? process.env.NODE_TLS_REJECT_UNAUTHORIZED !== '0'
    // As in Node.js, the field Host names the server that the certificate has to be for.
    const [, field] = Object.entries(headers ?? {}).find(([name]) => /^host$/i.test(name)) ?? []
    const name = field?.replace(/:\d*$/, '').replace(/^\[|\]$/g, '') || host
    const tls = isTls
      ? { name, context: () => this.#secureContext(), rejectUnauthorized, isTrusted }
      : undefined
    return { host, port, proxy, addresses, tls, direct: this.#direct }
  }

  #secureContext(): SecureContext {
    const { rules: { versionMin, suites, authorities } = {}, tls: { ca, cert, key } = {} } =
      this.#options
    this.#context ??= createSecureContext({
      ...fipsTlsOptions(),
      ...(versionMin && { minVersion: `TLSv${versionMin}` }),
      ...(suites && { ciphers: suites.join(':') }),
      ca: ca ?? (authorities && [...authorities()]),
      cert,
      key,
    })
    return this.#context
  }
}

function showsCredentials(url: URL, headers: HttpRequest['headers'] = {}): boolean {
  const isSecret = (name: string): boolean => /auth|cookie|key|secret|token/i.test(name)
  return url.username !== '' || [...Object.keys(headers), ...url.searchParams.keys()].some(isSecret)
}

/** `ended` says why the request was stopped, if it was. What a proxy had answered before is kept. */
function failureOf(error: HttpError, ended: HttpError | undefined): HttpError {
  if (ended === undefined) return error
  const proxyReason = error.proxyReason?.split('; directly, ')[0]
  if (proxyReason === undefined) return ended
  return new HttpError(ended.fault, `${ended.message}; ${proxyReason}`, {
    cause: ended.cause,
    proxyReason,
  })
}
