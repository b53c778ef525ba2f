// The path of a WebSocket's URL as a part of its multiaddr: /ws/http-path/agents for /agents. Pure.

/** What join tokens and peer records have room for. */
const addressBytesMax = 256

export function isUrlPath(path: string): boolean {
  return /^\/[\w.~!$&'()*+,;=:@%/-]{0,200}$/.test(path)
}

export function pathSuffix(path: string): string {
  return `/http-path/${encodeURIComponent(path.slice(1))}`
}

/**
 * Adds the path to the WebSocket addresses that have none. Each also stays as it is, for agents of
 * releases that cannot read /http-path and have the path in their own settings.
 */
export function withUrlPath(addresses: readonly string[], path: string): readonly string[] {
  if (path === '/') return addresses
  const form = /^\/(?:ip|dns).*\/tcp\/\d+(?:\/.*)?\/wss?(?=$|\/p2p\/[^/]+$)/
  return addresses.flatMap((address) => {
    const [place] = address.includes('/http-path/') ? [] : (form.exec(address) ?? [])
    const named = place && place + pathSuffix(path)
    return named && named.length <= addressBytesMax ? [named, address] : [address]
  })
}
