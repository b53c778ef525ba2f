// Opens the connection for an HTTP request, over the same routes as a session. TLS belongs to each
// route, so a proxy that shows a false certificate does not win against a slow direct connection.

import { connect, isIP, type LookupFunction, type NetConnectOpts, type Socket } from 'node:net'
import { connect as connectTls, type SecureContext, type TLSSocket } from 'node:tls'
import { problemOf, type TransportError } from '../errors.ts'
import type { ProxyChoice } from '../proxy/proxy-choice.ts'
import { attempt } from '../tcp/net-dial.ts'
import { tcpDialler } from '../tcp/tcp-dial.ts'
import { HttpError, httpErrorOf } from './http-error.ts'
import { connectMsMax, proxyGraceMs } from './limits.ts'

export interface ServerTls {
  /** The host that its certificate has to name. */
  readonly name: string
  context(): SecureContext
  readonly rejectUnauthorized: boolean
  readonly isTrusted: ((socket: TLSSocket) => Promise<boolean>) | undefined
}

export interface HttpDial {
  readonly host: string
  readonly port: number
  /** Undefined for a direct connection. */
  readonly proxy?: ProxyChoice | undefined
  /** The only addresses to which the connection may lead. */
  readonly addresses?: readonly string[] | undefined
  readonly tls?: ServerTls | undefined
  /** The servers whose latest connection was a direct one, as `HOST:PORT`. The dial updates it. */
  readonly direct?: Set<string> | undefined
  readonly signal: AbortSignal
}

/** Throws `HttpError`. The caller has to listen for errors of the socket in the same turn. */
export async function dialHttp(dial: HttpDial): Promise<Socket> {
  const { host, port, proxy, addresses, tls, direct } = dial
  const address = `${host}:${port}`
  const what = `cannot dial ${address}`
  const lookup = addresses && { lookup: lookupAmong(addresses) }
  const options = { ...lookup, proxy: { useEnvironment: false }, dialTimeoutMs: connectMsMax }
  const tlsFailures = new Set<unknown>()
  const wrap = (socket: Socket, _route: unknown, ended: AbortSignal): Socket | Promise<Socket> =>
    tls === undefined
      ? socket
      : secure(socket, { what, tls, signal: ended }).catch((error: TransportError) => {
          socket.destroy()
          tlsFailures.add(error.cause ?? error)
          throw error
        })
  // A server that was reached directly is probably restarting, and a proxy that cannot reach it must not hold up a retry.
  const givenUp = new AbortController()
  const signal = AbortSignal.any([dial.signal, givenUp.signal])
  let timer: NodeJS.Timeout | undefined
  const directFailed = (error: TransportError): void => {
    if (direct?.has(address)) timer = setTimeout(() => givenUp.abort(error), proxyGraceMs)
  }
  try {
    // Few proxies have IPv6.
    const proxiedHost = addresses?.find((one) => isIP(one) === 4) ?? addresses?.[0]
    const endpoint = { host, port, family: 0 } as const
    const asked = { address, endpoint, proxiedHost, signal, open, wrap, directFailed }
    const socket = await tcpDialler(options, proxy)(asked)
    if ('via' in socket) direct?.delete(address)
    else direct?.add(address)
    return socket
  } catch (error) {
    const failure = (givenUp.signal.reason ?? error) as TransportError
    const { cause = error } = failure
    const fault = tlsFailures.has(cause) ? 'handshake' : 'unreached'
    if (failure.reason !== 'through_proxy') throw httpErrorOf(fault, cause)
    const proxyReason = problemOf(failure)
    throw new HttpError(fault, proxyReason, { cause, proxyReason })
  } finally {
    clearTimeout(timer)
  }
}

/** Unlike a session, HTTP has no use for a connection that the server has half closed. */
function open(options: NetConnectOpts): Socket {
  return connect({ ...options, allowHalfOpen: false })
}

function lookupAmong(addresses: readonly string[]): LookupFunction {
  const found = addresses.map((address) => ({ address, family: isIP(address) }))
  return (_host, { all }, done) =>
    process.nextTick(() =>
      all ? done(null, found) : done(null, `${found[0]?.address}`, found[0]?.family),
    )
}

interface Handshake {
  readonly what: string
  readonly tls: ServerTls
  readonly signal: AbortSignal
}

async function secure(socket: Socket, { what, tls, signal }: Handshake): Promise<Socket> {
  const { name: host, rejectUnauthorized, isTrusted } = tls
  const servername = isIP(host) === 0 ? host : ''
  const step = { what, signal, stop: (secured: TLSSocket) => secured.destroy() }
  // The TLS socket reports the errors of the one below it.
  socket.on('error', () => {})
  const secured = await attempt<TLSSocket, TLSSocket>({
    ...step,
    event: 'secureConnect',
    open: () =>
      connectTls({ socket, host, servername, rejectUnauthorized, secureContext: tls.context() }),
    wrap: (opened) => opened.on('error', () => {}),
  })
  if (isTrusted === undefined) return secured
  const verify = async (): Promise<void> => {
    if (await isTrusted(secured).catch(() => false)) return void secured.emit('trusted')
    const reason = secured.authorizationError ?? 'no trusted issuer has signed it'
    secured.destroy(new Error(`its certificate is not trusted: ${reason}`))
  }
  const open = (): TLSSocket => {
    void verify()
    return secured
  }
  return await attempt({ ...step, event: 'trusted', open, wrap: () => secured })
}
