// What the refusals of etcd mean (api/v3rpc/rpctypes/error.go in its source), and their mends.

import { refused, Trouble, tooLarge } from './trouble.ts'

export interface EtcdFault {
  /** The HTTP status, or 200 for a fault within a stream. */
  readonly status: number
  /** The code of gRPC, if etcd itself has answered, and not its gateway or a proxy. */
  readonly code: number | undefined
  readonly message: string
}

/** The revision that was asked for is gone. */
export class Compacted extends Error {}

/** The codes of gRPC that asking again does not change. */
const lasting = { invalidArgument: 3, permissionDenied: 7, outOfRange: 11, unauthenticated: 16 }
const staleToken = /invalid auth token|user name is empty|revision of auth store is old/
const reasonLengthMax = 300

const mendsOfServer: readonly (readonly [RegExp, string])[] = [
  [/CommonName/, 'use a client certificate without a common name, and log in with a password'],
  [/HTTP request to an HTTPS server/, 'write etcds:// in the address'],
  [/authentication failed|permission denied/, 'check user, password and role'],
  [staleToken, 'check user, password and role'],
]

/** Whether a new login may help. In etcd 3.4, a token that is over is an invalid argument. */
export function needsLogin({ code, message }: EtcdFault): boolean {
  return code === lasting.unauthenticated || staleToken.test(message)
}

export function readFault(status: number, text: string): EtcdFault {
  try {
    const { code, message, error } = JSON.parse(text) as Record<string, unknown>
    // Streams have it one level further down.
    if (typeof error === 'object' && error !== null) return readFault(status, JSON.stringify(error))
    const said = message ?? error
    if (typeof said === 'string')
      return { status, code: typeof code === 'number' ? code : undefined, message: said }
  } catch {
    // The gateway and proxies answer in plain text.
  }
  const said = text.replace(/\s+/g, ' ').trim().slice(0, reasonLengthMax)
  return { status, code: undefined, message: `HTTP status ${status}${said && `, ${said}`}` }
}

export function errorOfFault(place: string, { status, code, message }: EtcdFault): Error {
  if (/has been compacted/.test(message)) return new Compacted(message)
  if (/too large|larger than max/.test(message) || status === 413)
    return tooLarge(`the value is too large for etcd (${message})`, 'raise its --max-request-bytes')
  if (/database space exceeded/.test(message)) {
    const mend = 'run etcdctl compact, defrag and alarm disarm, and set --auto-compaction-retention'
    // etcd also checks its quota while it applies a write, and then only raises the alarm.
    return refused(place, `${message}; ${mend}; the first write that fails so may have been stored`)
  }
  const [, mend] = mendsOfServer.find(([pattern]) => pattern.test(message)) ?? []
  if (mend !== undefined) return new Trouble('refused', `${message}; ${mend}`)
  if (status === 404 && code === undefined) {
    const gateway = 'check the port, and set enable-grpc-gateway: true in the configuration of etcd'
    return new Trouble('refused', `${message}; ${gateway}`)
  }
  const isLasting =
    code === undefined
      ? status >= 300 && status < 500 && status !== 408 && status !== 429
      : Object.values(lasting).includes(code)
  return new Trouble(isLasting ? 'refused' : 'unsure', message)
}
