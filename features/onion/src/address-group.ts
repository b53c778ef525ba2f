// Agents whose addresses belong together are likely to have one owner, so a route should not have several of them.

/** Returns the network in which an agent is, as far as its addresses tell: /16 of IPv4, /32 of IPv6, or a host name. */
export function addressGroup(addresses: readonly string[]): string {
  for (const address of addresses) {
    const [, kind = '', host = ''] =
      /^\/(ip4|ip6|dns[46]?|memory|unix)\/([^/]+)/.exec(address) ?? []
    if (kind === 'ip4') return host.split('.').slice(0, 2).join('.')
    if (kind === 'ip6') return firstGroups(host)
    // The last two labels are those of one owner, as a rule.
    if (kind.startsWith('dns')) return host.toLowerCase().split('.').slice(-2).join('.')
    if (kind !== '') return host
  }
  return ''
}

/** The first 32 bits. `::` stands for zeros. */
function firstGroups(host: string): string {
  const [before = ''] = host.toLowerCase().split('::')
  const groups = before === '' ? [] : before.split(':')
  return [groups[0] ?? '0', groups[1] ?? '0'].map((one) => Number.parseInt(one, 16)).join(':')
}

/**
 * Takes candidates in their order, but as many networks as possible, and none of `taken` while there are others.
 */
export function spreadOut<Candidate extends { readonly group: string }>(
  candidates: readonly Candidate[],
  count: number,
  taken: readonly string[] = [],
): readonly Candidate[] {
  const groups = new Set(taken)
  const [first, rest]: [Candidate[], Candidate[]] = [[], []]
  for (const one of candidates) {
    if (groups.has(one.group)) rest.push(one)
    else first.push(one)
    groups.add(one.group)
  }
  return [...first, ...rest].slice(0, count)
}
