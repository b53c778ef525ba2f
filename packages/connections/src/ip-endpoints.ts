// Reads IP addresses and ports from multiaddrs, and judges where probes may be sent.

import { NetworkList } from '@myelin/guard'
import { udpAddress, udpEndpoint } from '@myelin/transport'
import { isNearAddress } from './near-address.ts'

export type Family = 4 | 6

export interface IpEndpoint {
  readonly family: Family
  readonly host: string
  readonly port: number
}

/** The hosts that stand for all interfaces. */
export const wildcards: Readonly<Record<Family, string>> = { 4: '0.0.0.0', 6: '::' }

/** RFC 1918, RFC 6598 and RFC 4193. */
const privateNetworks = /* @__PURE__ */ new NetworkList({
  allow: ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10', 'fc00::/7'],
  deny: [],
})
/** Multicast, reserved and broadcast addresses (RFC 6890). */
const groupNetworks = /* @__PURE__ */ new NetworkList({
  allow: ['224.0.0.0/3', 'ff00::/8'],
  deny: [],
})

/** Undefined for an address without IP address and port, and for one that leads through a relay. */
export function ipEndpointOf(address: string): IpEndpoint | undefined {
  const [, family, host, port] =
    /^(?:\/libp2p)?\/ip([46])\/([^/]+)\/(?:tcp|udp)\/(\d+)/.exec(address) ?? []
  if (host === undefined || address.includes('/p2p-circuit')) return undefined
  return { family: family === '4' ? 4 : 6, host, port: Number(port) }
}

/**
 * Whether a peer may make this agent send to the address: it is a UDP port of one other machine,
 * in the usual spelling. The ports of the system's services are left out.
 */
export function isProbed(address: string, family: Family): boolean {
  const read = udpEndpoint(address)
  if (!read.ok || read.value.family !== family || read.value.port < 1_024) return false
  const { host, port } = read.value
  if (udpAddress(host, port) !== address || host.startsWith('::ffff:')) return false
  return !isNearAddress(address) && !groupNetworks.admits(address)
}

export function isPrivate({ host }: IpEndpoint): boolean {
  return privateNetworks.admits(udpAddress(host, 1))
}
