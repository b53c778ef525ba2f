// Translates the errors of Node.js and the operating system. A web page has none, and does not load this.

import {
  attemptError,
  reset,
  type SystemFault,
  systemCode,
  TransportError,
  timeout,
} from './errors.ts'

const refused: SystemFault = {
  code: 'TRANSPORT_REFUSED',
  kind: 'recoverable',
  reason: 'no program listens there; start the peer or check its address',
}
const unreachable: SystemFault = {
  code: 'TRANSPORT_UNREACHABLE',
  kind: 'recoverable',
  reason: 'there is no route to this address; check the address and the network',
}
const unresolved: SystemFault = {
  code: 'TRANSPORT_UNREACHABLE',
  kind: 'recoverable',
  reason: 'the name does not resolve; check its spelling and the DNS',
}
const denied: SystemFault = {
  code: 'TRANSPORT_DENIED',
  kind: 'usage',
  reason: 'the system does not permit it; check file permissions, or use a port above 1023',
}
const exhausted: SystemFault = {
  code: 'TRANSPORT_EXHAUSTED',
  kind: 'recoverable',
  reason: 'the system has no more file descriptors or memory; close streams or raise the limit',
}
const closed: SystemFault = {
  code: 'TRANSPORT_CLOSED',
  kind: 'recoverable',
  reason: 'the socket was closed before; dial again',
}
const failed: SystemFault = {
  code: 'TRANSPORT_FAILED',
  kind: 'recoverable',
  reason: 'the system reported an error; its cause has the details',
}

const tlsFailed: SystemFault = {
  code: 'TRANSPORT_HANDSHAKE',
  kind: 'protocol',
  reason:
    'the TLS handshake failed; check that the peer uses TLS, and compare versions, suites and groups',
}
const noCommonSuite =
  'the TLS handshake failed; enable TLS 1.3 on the server, because TLS 1.2 works only with an RSA certificate, and compare versions, suites and groups'
const certificateAsked: SystemFault = {
  code: 'TRANSPORT_UNTRUSTED',
  kind: 'usage',
  reason:
    "the peer does not accept this agent's certificate; use one that its authority has signed",
}
const untrusted: SystemFault = {
  code: 'TRANSPORT_UNTRUSTED',
  kind: 'usage',
  reason:
    "the peer's certificate is not trusted; add its authority to ca, or replace the certificate",
}
const namesAnotherHost =
  "the peer's certificate is for another name; dial that name, or add it as /tls/sni/<name>"
const broken: SystemFault = {
  code: 'TRANSPORT_PROTOCOL',
  kind: 'protocol',
  reason: 'the peer broke the WebSocket protocol; check that the address belongs to an agent',
}

const systemFaults: ReadonlyMap<string, SystemFault> = new Map([
  ['ECONNREFUSED', refused],
  ['ENOENT', refused],
  ['EAGAIN', { ...refused, reason: 'its backlog is full; try again in a moment' }],
  ['EHOSTUNREACH', unreachable],
  ['ENETUNREACH', unreachable],
  ['EHOSTDOWN', unreachable],
  ['ENETDOWN', unreachable],
  [
    'EADDRNOTAVAIL',
    { ...unreachable, reason: 'this machine has no such address, or no free port left' },
  ],
  [
    'EINVAL',
    {
      ...unreachable,
      reason: 'the system does not accept this address; link-local addresses are not supported',
    },
  ],
  [
    'ENODEV',
    {
      ...unreachable,
      reason: 'no network interface leads to the group; set one in multicast.interface',
    },
  ],
  ['EAFNOSUPPORT', { ...unreachable, reason: 'this machine does not support the address family' }],
  ['ENOTFOUND', unresolved],
  ['EAI_AGAIN', unresolved],
  ['EAI_FAIL', unresolved],
  ['EAI_NODATA', unresolved],
  ['ENODATA', unresolved],
  ['ETIMEDOUT', timeout],
  ['ERR_SOCKET_CONNECTION_TIMEOUT', timeout],
  ['ECONNRESET', reset],
  ['ECONNABORTED', reset],
  ['EPIPE', reset],
  ['EACCES', denied],
  ['EPERM', denied],
  ['EROFS', denied],
  ['EMFILE', exhausted],
  ['ENFILE', exhausted],
  ['ENOBUFS', exhausted],
  ['ENOMEM', exhausted],
  ['ERR_SOCKET_CLOSED', closed],
  ['ERR_SOCKET_CLOSED_BEFORE_CONNECTION', closed],
  [
    'EADDRINUSE',
    {
      code: 'TRANSPORT_IN_USE',
      kind: 'usage',
      reason: 'the address is in use; choose another, or stop the program that uses it',
    },
  ],
])

/** Groups of error codes: certificate verification (X509_V_ERR_…), OpenSSL and the package ws. */
const faultFamilies: readonly (readonly [RegExp, SystemFault])[] = [
  [/^ERR_SSL_.*_ALERT_\w*(?:CERTIFICATE|UNKNOWN_CA)/, certificateAsked],
  [/^ERR_TLS_CERT_ALTNAME_/, { ...untrusted, reason: namesAnotherHost }],
  [/^(?:CERT|CRL)_|^UNABLE_TO_|SELF_SIGNED|^INVALID_(?:CA|PURPOSE)$|^PATH_LENGTH_/, untrusted],
  [/^HOSTNAME_MISMATCH$|^ERROR_IN_CERT_/, untrusted],
  [/^ERR_SSL_.*_ALERT_HANDSHAKE_FAILURE$/, { ...tlsFailed, reason: noCommonSuite }],
  [/^ERR_SSL_|^ERR_TLS_|^EPROTO$/, tlsFailed],
  [/^WS_ERR_/, broken],
]

function faultOf(name: string | undefined): SystemFault {
  if (name === undefined) return failed
  const family = () => faultFamilies.find(([pattern]) => pattern.test(name))?.[1]
  return systemFaults.get(name) ?? family() ?? failed
}

/** Translates an error of Node.js or the system. `what` names the attempt: `cannot dial /ip4/…`. */
export function transportErrorOf(cause: unknown, what: string): TransportError {
  if (cause instanceof TransportError) return cause
  const name = systemCode(cause)
  const fault = faultOf(name)
  const suffix = name === undefined ? '' : ` (${name})`
  return attemptError(fault.code, what, fault.reason + suffix, {
    cause,
    kind: fault.kind,
  })
}
