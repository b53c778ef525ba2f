// Turns the addresses that a peer has named into routes. An address that is named here receives a
// few challenges at most; multicast and broadcast addresses receive nothing.

import { isNearAddress } from '@myelin/connections'
import { type UdpEndpoint, udpAddress, udpEndpoint } from '@myelin/transport'
import { addressesMax } from './limits.ts'
import type { Route } from './paths.ts'

/**
 * `sessionAddress` is the peer's address in the session. An unspecified host, as of a socket on all
 * interfaces, means the host there, or this machine if the session has none.
 */
export function announcedRoutes(
  addresses: readonly string[],
  sessionAddress: string,
  localAddresses: readonly string[],
): Route[] {
  const routes: Route[] = []
  for (const address of addresses.slice(0, addressesMax)) {
    const usable = usableAddress(address, sessionAddress)
    // A peer on another machine that names this machine's addresses would reach services here.
    if (usable === undefined || (isNearAddress(usable) && !isHere(sessionAddress))) continue
    const family = familyOf(usable)
    const socket = localAddresses.findIndex((local) => familyOf(local) === family)
    if (socket >= 0) routes.push({ socket, address: usable })
  }
  return routes
}

function isHere(sessionAddress: string): boolean {
  return /^\/(?:memory|unix|shm)\//.test(sessionAddress) || isNearAddress(sessionAddress)
}

/**
 * Whether an address that another agent names is acceptable for a group: multicast, and not
 * reserved for the network itself (RFC 5771 §4).
 */
export function isGroupAddress(address: string): boolean {
  const read = udpEndpoint(address)
  // For other transports, the transport itself decides.
  if (!read.ok) return !address.includes('/udp/')
  const { host } = read.value
  return isMulticast(read.value) && !host.startsWith('224.0.0.') && !/^ff.[12]::/i.test(host)
}

export function isMulticastAddress(address: string): boolean {
  const read = udpEndpoint(address)
  return read.ok && isMulticast(read.value)
}

function usableAddress(address: string, sessionAddress: string): string | undefined {
  const read = udpEndpoint(address)
  if (!read.ok) return address.includes('/udp/') ? undefined : address
  const { host, port, family } = read.value
  if (port === 0 || isMulticast(read.value) || host === '255.255.255.255') return undefined
  if (host !== '0.0.0.0' && host !== '::') return udpAddress(host, port)
  const [, kind, remote = ''] = sessionAddress.split('/')
  if (kind === 'ip4' || kind === 'ip6')
    return kind === `ip${family}` ? udpAddress(remote, port) : undefined
  return udpAddress(family === 4 ? '127.0.0.1' : '::1', port)
}

function isMulticast({ host, family }: UdpEndpoint): boolean {
  if (family === 6) return /^ff/i.test(host)
  const first = Number.parseInt(host, 10)
  return first >= 224 && first <= 239
}

/** The first part of an address, which tells what a socket can send to. */
function familyOf(address: string): string | undefined {
  return address.split('/', 2)[1]
}
