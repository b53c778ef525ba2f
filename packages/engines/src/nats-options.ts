// Options for a client of NATS that moves among the servers of a cluster by itself.

import { isIP } from 'node:net'
import { checkServerIdentity, type PeerCertificate } from 'node:tls'
import type { ConnectionOptions, Server } from '@nats-io/transport-node'
import { engineAnswerMs } from './limits.ts'

/** By default, the client stays with a silent server for minutes, and calls one for 20 s. */
export const silence = {
  pingInterval: engineAnswerMs / 5,
  maxPingOut: 4,
  timeout: engineAnswerMs / 2,
} as const satisfies ConnectionOptions

/**
 * For the client, the scheme alone means TLS only if the server offers it, and an attacker in
 * between can say that it does not. The client also gives TLS no host name where the host is an IP
 * address, so that a certificate for "localhost" would pass.
 */
export function tlsOf(url: string): Pick<ConnectionOptions, 'tls' | 'reconnectToServer'> {
  const { protocol, hostname = '' } = URL.parse(url) ?? {}
  if (protocol !== 'tls:') return {}
  const named = hostname.replace(/^\[|\]$/g, '')
  let expected = named
  const check = (_: string, certificate: PeerCertificate) =>
    checkServerIdentity(expected, certificate)
  return {
    tls: { checkServerIdentity: check } as object,
    // Servers tell of each other by IP address. Those behind one name have a certificate for it.
    reconnectToServer: ([next]: readonly Server[]) => {
      const host = next?.hostname ?? named
      expected = isIP(host) !== 0 && isIP(named) === 0 ? named : host
      return next ?? null
    },
  }
}
