// The hosts that are dialled without a proxy, written as curl reads NO_PROXY. Names are never
// resolved for this, so a network matches only a host that is given as an IP address.

import { BlockList, isIP } from 'node:net'

/** A proxy would take these for its own machine or link (RFC 6890 §2.2, RFC 6761 §6.3). */
const ownHosts = 'localhost 0.0.0.0/8 127.0.0.0/8 169.254.0.0/16 :: ::1 fe80::/10'.split(' ')

/** Entries that cannot be read match nothing. */
export function isBypassed(host: string, entries: readonly string[]): boolean {
  const matches = isIP(host) === 0 ? isInDomain : isInNetwork
  return [...ownHosts, ...entries].some((entry) => entry === '*' || matches(host, entry))
}

function isInDomain(host: string, entry: string): boolean {
  const dotted = (name: string) => `.${name.toLowerCase().replace(/^\*?\.|\.$/g, '')}`
  return dotted(host).endsWith(dotted(entry))
}

function isInNetwork(host: string, entry: string): boolean {
  const [, network = '', prefix] = /^\[?([^/\]]+)\]?(?:\/(\d{1,3}))?$/.exec(entry) ?? []
  const bitsMax = isIP(network) === 4 ? 32 : 128
  const bits = Number(prefix ?? bitsMax)
  if (isIP(network) === 0 || bits > bitsMax) return false
  const familyOf = (address: string) => (isIP(address) === 4 ? 'ipv4' : 'ipv6')
  const list = new BlockList()
  list.addSubnet(network, bits, familyOf(network))
  return list.check(host, familyOf(host))
}
