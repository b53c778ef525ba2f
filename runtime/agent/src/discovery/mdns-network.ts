// The sockets of multicast DNS. There is one for each network interface, and they share port 5353
// with the system's own service and other agents.

import { networkInterfaces } from 'node:os'
import type { Logger } from '@myelin/base'
import { type Clock, choreClock, type Random } from '@myelin/base'
import { isNearAddress } from '@myelin/fabric'
import type { MdnsNetwork } from '@myelin/overlay'
import { type Discovery, mdns } from '@myelin/overlay'
import { udp } from '@myelin/transport'
import type { Configuration } from '../configuration/config-settings.ts'

/** Number of hops. A multicast DNS packet that has passed a router is invalid (RFC 6762 §11). */
const ttl = 255

/** `only` names one interface, as the setting udp.multicastInterface does. */
export function mdnsNetwork(logger: Logger, only: string | undefined): MdnsNetwork {
  return {
    interfaces: () => presentInterfaces().filter((host) => only === undefined || host === only),
    join: (host, group) =>
      udp({ multicast: { interface: host, ttl, isLinkOnly: true }, logger }).bind(group),
  }
}

/** IPv4 comes first. The loopback interface carries no multicast of IPv6. */
function presentInterfaces(): string[] {
  const all = Object.entries(networkInterfaces()).flatMap(([name, entries = []]) =>
    entries.map((entry) => ({ ...entry, name })),
  )
  const ipv4 = all.filter(({ family }) => family === 'IPv4').map(({ address }) => address)
  const ipv6 = all.filter(({ family, internal }) => family === 'IPv6' && !internal)
  // Windows knows a zone only by its number, which the link-local address of the interface tells.
  const zones = ipv6.flatMap(({ name, scopeid }) =>
    process.platform === 'win32' ? (scopeid ? [`${scopeid}`] : []) : [name],
  )
  return [...ipv4, ...new Set(zones.map((zone) => `::%${zone}`))]
}

interface MdnsParts {
  readonly configuration: Configuration
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

/** Discovery by multicast DNS, on the networks of this machine. */
export function mdnsOfMachine({ configuration, clock, random, logger }: MdnsParts): Discovery {
  const network = mdnsNetwork(logger, configuration.udp.multicastInterface)
  return mdns({ isNear: isNearAddress, network, clock: choreClock(clock), random, logger })
}
