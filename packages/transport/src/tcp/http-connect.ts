// Asks an HTTP proxy for a connection (RFC 9110 §9.3.6). Errors quote no text of its answer, which
// may repeat the login.

import type { ClientRequest, IncomingMessage } from 'node:http'
import { isIP, type Socket } from 'node:net'
import { connect, createSecureContext, getCACertificates, type SecureContext } from 'node:tls'
import { fipsTlsOptions } from '@myelin/base/fips-tls'
import { nodeHttp } from '@myelin/base/system'
import type { TcpEndpoint } from '../address-place.ts'
import { systemCode, TransportError } from '../errors.ts'
import type { ProxyServer } from '../proxy/proxy-choice.ts'
import { attempt } from './net-dial.ts'

export interface ConnectRequest<Outcome> {
  /** The attempt, for error messages. */
  readonly what: string
  readonly server: ProxyServer
  readonly endpoint: TcpEndpoint
  readonly signal: AbortSignal
  /** Takes the socket over in the turn in which the proxy has agreed. */
  wrap(socket: Socket): Outcome | Promise<Outcome>
}

/** It is kept, because reading all authorities blocks the thread. */
let context: SecureContext | undefined

/** `raw` is connected to the proxy. */
export function httpConnect<Outcome>(
  raw: Socket,
  { what, server, endpoint, signal, wrap }: ConnectRequest<Outcome>,
): Promise<Outcome> {
  const { host, port } = endpoint
  const path = `${isIP(host) === 6 ? `[${host}]` : host}:${port}`
  const login = server.authorization && { 'Proxy-Authorization': server.authorization() }
  const headers = { Host: path, Connection: 'keep-alive', ...login }
  const socket = server.isTls ? secureProxy(raw, server) : raw
  const failure = (reason: string) =>
    new TransportError('TRANSPORT_PROXY', `${what}: ${reason}`, { kind: 'recoverable' })
  let answer: IncomingMessage
  return attempt<ClientRequest, Outcome>({
    what,
    signal,
    event: 'connect',
    open: () =>
      nodeHttp()
        .request({ method: 'CONNECT', path, headers, createConnection: () => socket })
        .once('connect', (response, _socket, head) => {
          answer = response
          if (head.length > 0) socket.unshift(head)
        })
        .end(),
    stop: () => socket.destroy(),
    wrap: () => {
      const { statusCode = 0 } = answer
      if (statusCode >= 200 && statusCode < 300) return wrap(socket)
      throw failure(`${refusalOf(answer, server)} (HTTP ${statusCode})`)
    },
    explain: (cause) => {
      const code = systemCode(cause) ?? 'no code'
      return failure(
        /CERT|^UNABLE_TO_/.test(code)
          ? `the proxy's TLS certificate is not trusted; check its name, and add its authority to the system or to NODE_EXTRA_CA_CERTS (${code})`
          : `the proxy gave no HTTP answer; check its scheme and port (${code})`,
      )
    },
  })
}

/** The pins and authorities for peers do not apply to the proxy, and it sees no client certificate. */
function secureProxy(socket: Socket, { host }: ProxyServer): Socket {
  context ??= createSecureContext({
    ...fipsTlsOptions(),
    ca: [...getCACertificates('default'), ...getCACertificates('system')],
  })
  return connect({ socket, host, servername: isIP(host) === 0 ? host : '', secureContext: context })
}

function refusalOf({ statusCode = 0, headers }: IncomingMessage, server: ProxyServer): string {
  if (statusCode >= 502)
    return 'the proxy cannot resolve or reach the peer; check the address, and that the peer runs'
  if (statusCode !== 407)
    return 'the proxy refuses this destination; many allow only port 443, so use that or ask its operator'
  if (!/\bbasic\b/i.test(headers['proxy-authenticate'] ?? 'basic'))
    return 'the proxy wants a login other than Basic, such as NTLM or Kerberos; use a local proxy that logs in for you'
  return server.authorization === undefined
    ? 'the proxy wants a login; add one to the variable, or set proxy.user and proxy.passwordFile'
    : 'the proxy refuses the login; check the user and the password'
}
