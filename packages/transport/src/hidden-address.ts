// The addresses of peers that are reached over onion routes: /onion/p2p/<agent id> for a peer whose session
// is hidden, and /dark/p2p/<agent id> for a dark domain. They are here because every part of an agent
// has to keep such peers to itself, whether or not it has the transports.

import { type AgentId, parseAgentId } from '@myelin/identity'

/** The names of the transports, as `PeerInfo.transport` shows them. */
export const onionTransportName = 'onion'
export const darkTransportName = 'dark'
export const onionPrefix = '/onion/p2p/'
const darkPrefix = '/dark/p2p/'

export function onionAddress(agent: AgentId): string {
  return `${onionPrefix}${agent}`
}

/** The address of a hidden peer says nothing about where it is, and must not replace those that do. */
export function withoutOnions(addresses: readonly string[]): readonly string[] {
  return addresses.filter((address) => !address.startsWith(onionPrefix))
}

export function darkAddress(agent: AgentId): string {
  return `${darkPrefix}${agent}`
}

/** Returns undefined for other addresses. */
export function darkTarget(address: string): AgentId | undefined {
  if (!address.startsWith(darkPrefix)) return undefined
  const id = parseAgentId(address.slice(darkPrefix.length))
  return id.ok ? id.value : undefined
}

const siteAddress = /\/tcp\/\d+(?:\/tls|\/tls\/ws|\/wss)?\/htx(?:\/|$)/
/** It has no TLS of its own. */
const behindLocalProxy =
  /^\/(?:ip4\/127\.[\d.]+|ip6\/::1|dns[46]?\/localhost)\/tcp\/\d+\/ws\/htx(?:\/|$)/
const withinMachineOrSessions = /^\/(?:unix|shm|memory|tunnel|onion|dark)\//

/** Whether an observer of the network sees nothing of a connection to this address but a visit to a web site. */
export function isCamouflaged(address: string): boolean {
  return [siteAddress, behindLocalProxy, withinMachineOrSessions].some((form) => form.test(address))
}

/** Whether one of these listeners is behind a web site, and no other shows itself in the network. */
export function isOnlyBehindSite(listen: readonly string[]): boolean {
  return listen.some((one) => !withinMachineOrSessions.test(one)) && listen.every(isCamouflaged)
}

/** Whether an address contains the secret with which an agent is found behind its web site. */
export function hasSiteCode(address: string): boolean {
  return /\/htx\/(?!p2p\/)/.test(address)
}
