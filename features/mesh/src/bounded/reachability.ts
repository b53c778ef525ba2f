// Decides which members answer lookups. Only those that all others can call may, or a record would be
// stored where others do not find it.

import { proxyOfUnknownCaller } from '@myelin/base'
import type { CoreConfiguration } from '@myelin/config'
import type { Presence } from '@myelin/overlay'
import type { Session } from '@myelin/session'
import { tunnelTarget } from '@myelin/transport'

export function routingModeOf(
  { mesh, announce }: CoreConfiguration,
  addresses: readonly string[],
): CoreConfiguration['mesh']['routing'] {
  if (mesh.routing !== 'auto') return mesh.routing
  if (announce.length > 0) return 'server'
  return addresses.some(isDirect) ? 'auto' : 'client'
}

/**
 * Whether a member has called from an IPv4 address that it does not announce, and so from behind a
 * NAT. One whose address a web server hides may be behind a NAT too.
 */
export function isTranslated(
  sessions: readonly Pick<Session, 'isInitiator' | 'remoteAddress'>[],
  { addresses }: Pick<Presence, 'addresses'>,
): boolean {
  const hosts = sessions.flatMap((one) =>
    one.isInitiator ? [] : (hostOf(one.remoteAddress) ?? []),
  )
  if (addresses.some((address) => address.startsWith('/dns'))) return false
  const isUnknown = ({ remoteAddress }: Pick<Session, 'remoteAddress'>): boolean =>
    proxyOfUnknownCaller(remoteAddress) !== undefined
  if (sessions.some(isUnknown)) return true
  const announced = addresses.map(hostOf)
  return hosts.some((host) => !host.startsWith('127.') && !announced.includes(host))
}

function hostOf(address: string): string | undefined {
  return /^\/ip4\/([^/]+)/.exec(address)?.[1]
}

function isDirect(address: string): boolean {
  return !tunnelTarget(address).ok && /^\/(?:ip[46]|dns[46]?|unix|memory|libp2p)\//.test(address)
}
