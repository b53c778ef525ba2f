// Decides which addresses may connect at all, with lists of networks in CIDR notation (RFC 4632,
// RFC 4291 §2.3), before any handshake. Denied networks are always refused. If the allow list has
// entries, only those networks are accepted.

import { err, hexEncode, ok, proxyOfUnknownCaller, type Result } from '@myelin/base'
import { ipOf, parseIp, sharePrefix } from '../ip-address.ts'
import { networksMax } from '../limits.ts'

/** The allowed and denied networks. */
export interface Networks {
  readonly allow: readonly string[]
  readonly deny: readonly string[]
}

interface Network {
  readonly address: Uint8Array
  readonly bits: number
}

export type NetworkFault = 'network_address' | 'network_prefix' | 'network_host_bits'

/** Reads `192.0.2.0/24`, `2001:db8::/32` or a single address. */
export function parseNetwork(text: string): Result<Network, NetworkFault> {
  const [host = '', prefix, ...rest] = text.split('/')
  const address = parseIp(host)
  if (address === undefined || rest.length > 0) return err('network_address')
  const isMapped = host.includes(':') && address.length === 4
  const most = address.length * 8
  const written = prefix === undefined ? most : /^\d{1,3}$/.test(prefix) ? Number(prefix) : -1
  // The prefix of an IPv4 address that is mapped into IPv6 includes the first 96 bits.
  const bits = isMapped && prefix !== undefined ? written - 96 : written
  if (bits < 0 || bits > most) return err('network_prefix')
  // 192.0.2.7/24 is a mistake: it could mean the address or its network.
  if (!sharePrefix(address, masked(address, bits), most)) return err('network_host_bits')
  return ok({ address, bits })
}

/**
 * Explains what is wrong with a network in a setting, and what would be right. The first address of
 * a network without a prefix may mean one host or the whole network, so the user has to choose.
 */
export function networkProblem(
  written: string,
): { readonly problem: string; readonly expected: string } | undefined {
  const parsed = parseNetwork(written)
  const [host = ''] = written.split('/')
  const shown = JSON.stringify(written.slice(0, 80))
  if (!parsed.ok) {
    const expected =
      parsed.fault === 'network_host_bits'
        ? `"${host}" for that address, or zeros after the prefix for its network`
        : 'a network such as 192.0.2.0/24 or 2001:db8::/32'
    const problem =
      parsed.fault === 'network_host_bits' ? 'is an address with a prefix' : 'is not a network'
    return { problem: `${shown} ${problem}`, expected }
  }
  const { address } = parsed.value
  const isIp4 = address.length === 4
  const isFirst = address.subarray(isIp4 ? 3 : 8).every((byte) => byte === 0)
  if (written.includes('/') || !isFirst) return undefined
  // People usually write networks in whole groups.
  const groupBytes = isIp4 ? 1 : 2
  const groups = Math.floor(address.findLastIndex((byte) => byte !== 0) / groupBytes) + 1
  const [first, most] = isIp4 ? [address.join('.'), 32] : [host, 128]
  return {
    problem: `${shown} may be one address or a network`,
    expected: `"${first}/${groups * groupBytes * 8}" for the network, or "${first}/${most}" for the address`,
  }
}

/** Allowed and denied networks. */
export class NetworkList {
  readonly #allow: readonly Network[]
  readonly #deny: readonly Network[]

  /** Networks that cannot be read are left out, so check lists from users before. */
  constructor({ allow, deny }: Networks) {
    this.#allow = networksOf(allow)
    this.#deny = networksOf(deny)
  }

  /**
   * Whether connections from an address such as `/ip4/192.0.2.1/tcp/4001` are allowed. Addresses on
   * the same machine have no network and are allowed. If there are lists, connections through other
   * agents are refused, because they could be used to get around the lists. So are those to a name
   * that a proxy has resolved, and callers behind a web server whose address is unknown.
   */
  admits(multiaddr: string): boolean {
    const hasLists = this.#allow.length > 0 || this.#deny.length > 0
    if (proxyOfUnknownCaller(multiaddr) !== undefined) return !hasLists
    if (hasLists && (isByOthers(multiaddr) || proxiedName.test(multiaddr))) return false
    const address = ipOf(multiaddr)
    if (address === undefined) return true
    const holds = ({ address: network, bits }: Network) => sharePrefix(address, network, bits)
    return !this.#deny.some(holds) && (this.#allow.length === 0 || this.#allow.some(holds))
  }
}

/**
 * Returns the network that shares a rate limit: the /24 of an IPv4 address, or the /56 of an IPv6
 * one, which is the least that one customer of a provider has (RFC 6177 §2). All peers that connect
 * through other agents share one. So do the unknown callers behind a web server of this machine;
 * behind another one they have its network. Undefined for addresses on the same machine.
 */
export function networkOf(multiaddr: string): string | undefined {
  if (isByOthers(multiaddr)) return byOthers
  const proxy = proxyOfUnknownCaller(multiaddr)
  if (proxy !== undefined) return loopback.test(proxy) ? 'behind a web server' : networkOf(proxy)
  const address = ipOf(multiaddr)
  if (address === undefined) return undefined
  return address.length === 4
    ? `${address.subarray(0, 3).join('.')}.0/24`
    : `${hexEncode(address.subarray(0, 7))}/56`
}

/** A direct connection reports an IP address, and one of libp2p ends in its peer. */
const proxiedName = /^\/dns[46]?\/[^/]+\/tcp\/\d+(?:\/tls)?(?:\/ws(?:\/http-path\/[^/]+)?)?$/

const loopback = /^\/(?:ip4\/127\.|ip6\/::1\/)/

const byOthers = 'by way of others'

/** For a tunnel or circuit, only the agents in between know the original network. */
function isByOthers(multiaddr: string): boolean {
  return multiaddr.startsWith('/tunnel/') || multiaddr.includes('/p2p-circuit')
}

function networksOf(texts: readonly string[]): Network[] {
  return texts.slice(0, networksMax).flatMap((text) => {
    const parsed = parseNetwork(text)
    return parsed.ok ? [parsed.value] : []
  })
}

function masked(address: Uint8Array, bits: number): Uint8Array {
  return address.map((byte, i) => byte & (0xff00 >> Math.min(8, Math.max(0, bits - i * 8))))
}
