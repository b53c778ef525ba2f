// Where the agent of a training listens, so that the sites of a standing agent reach it. Pure.

const tcpHost = /^(\/(?:ip[46]|dns[46]?)\/[^/]+)\/(?:tcp|udp)\/\d+/
const plainTcp = /^\/ip[46]\/[^/]+\/tcp\/(\d+)(?:\/p2p\/[^/]+)?$/

/** A free TCP port on each interface on which the standing agent listens. */
export function listenBeside(standing: readonly string[]): string[] {
  return hostsOf(standing).map((host) => `${host}/tcp/0`)
}

/** The public hosts of the standing agent with the port of the training, and then its own addresses. */
export function tokenAddresses(own: readonly string[], announced: readonly string[]): string[] {
  const port = own.map((address) => plainTcp.exec(address)?.[1]).find(Boolean)
  const outer = port === undefined ? [] : hostsOf(announced).map((host) => `${host}/tcp/${port}`)
  return [...new Set([...outer, ...own.map((address) => address.replace(/\/p2p\/[^/]+$/, ''))])]
}

function hostsOf(addresses: readonly string[]): string[] {
  const direct = addresses.filter((address) => !address.includes('/p2p-circuit'))
  return [...new Set(direct.flatMap((address) => tcpHost.exec(address)?.[1] ?? []))]
}
