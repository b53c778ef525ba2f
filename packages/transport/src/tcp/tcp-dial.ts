// Dials for TCP, TLS and WebSocket, directly or through an HTTP proxy. Each dial resolves its name
// anew, and tries the addresses in turn (Happy Eyeballs, RFC 8305).
//
// A proxy from the environment is asked only when the direct attempt has failed or is slow. That
// attempt goes on meanwhile, so a dead proxy costs a reachable peer nothing.

import { connect, isIP, type LookupFunction, type NetConnectOpts, type Socket } from 'node:net'
import { tcpAddress } from '../address.ts'
import type { TcpEndpoint } from '../address-place.ts'
import {
  attemptError,
  integerOption,
  problemOf,
  systemCode,
  type TransportError,
  timeoutError,
} from '../errors.ts'
import { dialTimeoutMsMax, directConnectMs, directHandshakeMs } from '../limits.ts'
import { isBypassed } from '../proxy/bypass-list.ts'
import { chooseProxy, type ProxyChoice, type ProxyOptions } from '../proxy/proxy-choice.ts'
import type { LoginAttempt } from '../proxy/proxy-logins.ts'
import { endIfMoved } from './moved-sockets.ts'
import { dialNet } from './net-dial.ts'
import { tcpSocketOptions } from './net-listener.ts'
import { refuseAddress } from './tcp-socket.ts'

/** Options for the outgoing connections of TCP, TLS and WebSocket. */
export interface TcpDialOptions {
  /** Resolves names instead of the system's resolver (`dns.lookup` of Node.js). */
  readonly lookup?: LookupFunction
  /** By default, the proxy of the environment is used where no direct connection opens. */
  readonly proxy?: ProxyOptions
  /** The time for a dial, with TLS and WebSocket. By default, only the system has a limit. */
  readonly dialTimeoutMs?: number
}

/** What lies below a socket. */
export interface Route {
  /** The TCP connection, which alone can be reset. */
  readonly raw: Socket
  /** Through a proxy: the peer's multiaddr up to its port, which the socket does not know. */
  readonly target?: string
}

interface Connection {
  destroy(): unknown
}

export interface TcpDial<Outcome> {
  readonly address: string
  readonly endpoint: TcpEndpoint
  readonly signal: AbortSignal | undefined
  /** What a proxy is asked for instead of the host, such as an address that the caller has checked. */
  readonly proxiedHost?: string | undefined
  /** Called when the direct attempt has failed, and only that through the proxy is left. */
  readonly directFailed?: (error: TransportError) => void
  /** Opens the socket instead of `connect` of node:net. */
  readonly open?: (options: NetConnectOpts) => Socket
  /** Makes the further handshakes. It may run twice: directly, and through the proxy. */
  wrap(socket: Socket, route: Route, signal: AbortSignal): Outcome | Promise<Outcome>
}

interface Dialling<Outcome> extends TcpDial<Outcome> {
  readonly what: string
  readonly signal: AbortSignal
  readonly lookup: LookupFunction | undefined
  /** Turns the abort at the time limit into a timeout. */
  rethrow(error: TransportError): never
}

/** Checks the options, and reads the environment. */
export function tcpDialler(
  options: TcpDialOptions,
  proxy: ProxyChoice | undefined = chooseProxy(options.proxy),
): <Outcome extends Connection>(dial: TcpDial<Outcome>) => Promise<Outcome> {
  const { lookup, dialTimeoutMs } = options
  if (dialTimeoutMs !== undefined)
    integerOption('dialTimeoutMs', dialTimeoutMs, 1, dialTimeoutMsMax)
  return async (dial) => {
    const { address, endpoint } = dial
    if (endpoint.port === 0)
      throw refuseAddress(address, 'names port 0, which only a listener can use')
    const what = `cannot dial ${address}`
    const limit = new AbortController()
    const timer = dialTimeoutMs && setTimeout(() => limit.abort(), dialTimeoutMs)
    const signal = dial.signal ? AbortSignal.any([dial.signal, limit.signal]) : limit.signal
    const rethrow = (error: TransportError): never => {
      throw error.code === 'TRANSPORT_ABORTED' && limit.signal.aborted ? timeoutError(what) : error
    }
    const dialling = { ...dial, what, signal, lookup, rethrow }
    try {
      if (proxy === undefined || isBypassed(endpoint.host, proxy.bypass))
        return await dialDirectly(dialling)
      return await (proxy.isFallback ? dialEither : dialThrough)(dialling, proxy)
    } finally {
      clearTimeout(timer)
    }
  }
}

function dialDirectly<Outcome>(dial: Dialling<Outcome>): Promise<Outcome> {
  const { what, signal, lookup, open = connect, wrap, rethrow } = dial
  const { host, port, family } = dial.endpoint
  const resolver = lookup === undefined ? {} : { lookup }
  return dialNet({
    what,
    signal,
    open: () =>
      open({ ...tcpSocketOptions, ...resolver, host, port, family, autoSelectFamily: true }),
    wrap: (raw) => {
      endIfMoved(raw)
      return wrap(raw, { raw }, signal)
    },
  }).catch(rethrow)
}

async function dialThrough<Outcome extends Connection>(
  dial: Dialling<Outcome>,
  proxy: ProxyChoice,
): Promise<Outcome> {
  const { what, endpoint, signal } = dial
  if (!proxy.server.ok)
    throw attemptError('TRANSPORT_PROXY', what, proxy.server.fault, { kind: 'usage' })
  const server = proxy.server.value
  const { host, port, family } = endpoint
  const target = isIP(host) ? tcpAddress(host, port) : `/dns${family || ''}/${host}/tcp/${port}`
  const { httpConnect, proxyLogins } = await import('./http-connect.ts')
  let login: LoginAttempt | undefined
  let isReached = false
  try {
    const asked = { host: dial.proxiedHost ?? host, port }
    const destination = `${asked.host}:${port}`
    const begun = await proxyLogins.begin(server, { what, destination, signal }).catch(dial.rethrow)
    login = begun
    const ask = (raw: Socket) => {
      isReached = true
      const wrap = (socket: Socket) => dial.wrap(socket, { raw, target }, signal)
      return httpConnect(raw, { what, server, login: begun, endpoint: asked, signal, wrap })
    }
    const opened = await dialDirectly({ ...dial, endpoint: { ...server, family: 0 }, wrap: ask })
    return Object.assign(opened, { via: server.name })
  } catch (error) {
    const { code, kind, cause } = error as TransportError
    if (!isReached) login?.end()
    if (code === 'TRANSPORT_ABORTED') throw error
    const isDown = login !== undefined && !isReached
    const reason = isDown
      ? `the proxy cannot be reached; check ${proxy.source} (${systemCode(cause) ?? 'ETIMEDOUT'})`
      : problemOf(error)
    const problem = `through ${server.name}, ${reason}`
    throw attemptError(isDown ? 'TRANSPORT_PROXY' : code, what, problem, {
      kind,
      cause,
      reason: 'through_proxy',
    })
  }
}

/** If both fail, the error has both reasons, and the code that it would have without a proxy. */
async function dialEither<Outcome extends Connection>(
  dial: Dialling<Outcome>,
  proxy: ProxyChoice,
): Promise<Outcome> {
  const decided = new AbortController()
  const signal = AbortSignal.any([dial.signal, decided.signal])
  const { promise: proxyDue, resolve: startProxy } = Promise.withResolvers<unknown>()
  let timer = setTimeout(startProxy, directConnectMs)
  // Some firewalls accept the connection, and stop what follows.
  const wrap: typeof dial.wrap = (...connected) => {
    clearTimeout(timer)
    timer = setTimeout(startProxy, directHandshakeMs)
    return dial.wrap(...connected)
  }
  const direct = dialDirectly({ ...dial, signal, wrap })
  direct.catch(startProxy)
  direct.catch((error) => signal.aborted || dial.directFailed?.(error))
  const attempts = [direct, proxyDue.then(() => dialThrough({ ...dial, signal }, proxy))]
  try {
    const first = await Promise.any(attempts)
    for (const one of attempts) one.then((it) => it === first || it.destroy()).catch(() => {})
    return first
  } catch (error) {
    const [own, proxied] = (error as AggregateError).errors as [TransportError, TransportError]
    if (proxied.code === 'TRANSPORT_ABORTED') throw proxied
    const problem = `${problemOf(proxied)}; directly, ${problemOf(own)}`
    throw attemptError(own.code, dial.what, problem, {
      kind: own.kind,
      cause: own.cause,
      reason: proxied.reason,
    })
  } finally {
    clearTimeout(timer)
    decided.abort()
  }
}
