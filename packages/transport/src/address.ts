// The addresses that this package dials and listens on, as multiaddrs
// (github.com/multiformats/multiaddr):
//
//   /ip4/192.0.2.1/tcp/4001   /ip6/2001:db8::1/tcp/4001   /dns/example.org/tcp/4001, also dns4 and dns6
//   /…/tcp/443/tls            /…/tcp/443/tls/sni/example.org      TLS; sni where the name is not the host's
//   /…/tcp/80/ws              /…/tcp/443/tls/ws, read also from /wss, and with sni: WebSocket
//   /…/ws/http-path/agents    WebSocket at the path /agents; further slashes are percent-encoded
//   /ip4/192.0.2.1/udp/4001   /ip6/2001:db8::1/udp/4001          datagrams; a group to join where multicast
//   /ip4/192.0.2.1/udp/4001/quic-v1, also ip6                   QUIC
//   /unix/%2Frun%2Fagent.sock (one component: slashes are percent-encoded)      /memory/alice
//   /shm/%2Frun%2Fagent.sock  ours, not a registered protocol: shared memory, agreed on over that socket
//   /libp2p/p2p/<peer id>   /libp2p/<a multiaddr of libp2p, through relays too>/p2p/<peer id>   ours too: by way of libp2p
//   /tunnel/p2p/<peer id>     ours: through the sessions of other agents
//
// Each may end with /p2p/<peer id>. Addresses come from peers and files, so parsing returns a
// Result, and `addressFaults` says for each fault how to correct the text. The module is pure and
// does not need Node.js, so browsers can use it.

import { type Component, type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { err, ok, type Result } from '@myelin/base'
import {
  type Libp2pTarget,
  type Place,
  parsePlace,
  type TcpEndpoint,
  type TlsEndpoint,
  type UdpEndpoint,
  type WebSocketEndpoint,
} from './address-place.ts'
import type { AddressFault } from './address-text.ts'
import { addressCharsMax } from './limits.ts'

interface AddressParts {
  /** The address in its canonical spelling, without the peer. */
  readonly address: string
  /** The peer id after /p2p/. Only its form has been checked. */
  readonly peer?: string
}

type PlaceOf<Kind> = Extract<Place, { kind: Kind }>

/** A parsed address. */
export type Address = AddressParts & Place

const codeP2p = 421
const shmPrefix = '/shm/'
const unixPrefix = '/unix/'
const libp2pPrefix = '/libp2p'
const tunnelPrefix = '/tunnel'
const codeTls = 448
const codeWs = 477

/** Reads an address that this package can dial or listen on. */
export function parseAddress(text: string): Result<Address, AddressFault> {
  if (text === '') return err('address_empty')
  if (text.length > addressCharsMax) return err('address_long')
  if (!text.startsWith('/')) return err('address_slash')
  if (text.startsWith(shmPrefix)) return parseShm(text)
  if (text.startsWith(`${libp2pPrefix}/`)) return parseLibp2p(text)
  if (text.startsWith(`${tunnelPrefix}/`)) return parseTunnel(text)
  let components: Component[]
  try {
    components = multiaddr(text).getComponents()
  } catch {
    return err(hasBadPort(text) ? 'address_port' : 'address_malformed')
  }
  const last = components.at(-1)
  const hasPeer = components.length > 1 && last?.code === codeP2p
  const place = spellOut(hasPeer ? components.slice(0, -1) : components)
  // The multiaddr library only checks a value when it encodes it. So each part is encoded here,
  // where the faulty one can be named.
  if (hasPeer && !isEncodable([last])) return err('address_peer')
  const kind = parsePlace(place)
  if (!kind.ok) return kind
  const address = canonical(place)
  if (address === undefined) return err('address_malformed')
  // Percent-encoding may make the text longer, and it has to be readable again.
  if (address.length > addressCharsMax) return err('address_long')
  const peer = hasPeer ? last.value : undefined
  return ok({ address, ...(peer === undefined ? {} : { peer }), ...kind.value })
}

/**
 * Separates a trailing /p2p/<peer id> from any text; `parseAddress` checks the rest. Addresses
 * through libp2p, tunnels and onion routes, and those of dark domains, are useless without their peer, so it stays in them and may be named a
 * second time.
 */
export function splitPeer(address: string): { address: string; peer?: string } {
  if (address.length > addressCharsMax) return { address }
  const match = /^(.*)\/(?:p2p|ipfs)\/([^/]+)\/*$/su.exec(address)
  if (match === null) return { address }
  const [, before = '', peer = ''] = match
  const isPart =
    /^\/(?:libp2p|tunnel|onion|dark)\//u.test(address) && !/\/p2p\/[^/]+$/u.test(before)
  return { address: isPart ? `${before}/p2p/${peer}` : before, peer }
}

/** Returns the host and port of a /…/tcp/… address. */
export function tcpEndpoint(address: string): Result<TcpEndpoint, AddressFault> {
  return partOf(address, 'tcp', 'endpoint')
}

/** Returns the host, port and name of a /…/tcp/…/tls address. */
export function tlsEndpoint(address: string): Result<TlsEndpoint, AddressFault> {
  return partOf(address, 'tls', 'endpoint')
}

/** Returns the host, port and name of a /…/tcp/…/ws or /…/tcp/…/tls/ws address. */
export function websocketEndpoint(address: string): Result<WebSocketEndpoint, AddressFault> {
  return partOf(address, 'websocket', 'endpoint')
}

/** Returns the IP address and port of a /…/udp/… address. */
export function udpEndpoint(address: string): Result<UdpEndpoint, AddressFault> {
  return partOf(address, 'udp', 'endpoint')
}

/** Returns the IP address and port of a /…/udp/…/quic-v1 address. */
export function quicEndpoint(address: string): Result<UdpEndpoint, AddressFault> {
  return partOf(address, 'quic', 'endpoint')
}

/** Returns the file path of a /unix/… address, unchanged. */
export function ipcPath(address: string): Result<string, AddressFault> {
  return partOf(address, 'unix', 'path')
}

/** Returns the path of the socket of a /shm/… address. */
export function shmPath(address: string): Result<string, AddressFault> {
  return partOf(address, 'shm', 'path')
}

/** Returns the name of a /memory/… address. */
export function memoryName(address: string): Result<string, AddressFault> {
  return partOf(address, 'memory', 'name')
}

/** Returns the peer and the address in a /libp2p/… address. */
export function libp2pTarget(address: string): Result<Libp2pTarget, AddressFault> {
  return partOf(address, 'libp2p', 'target')
}

/** Returns the peer at the end of a /tunnel/… address. */
export function tunnelTarget(address: string): Result<string, AddressFault> {
  return partOf(address, 'tunnel', 'target')
}

/** Returns the address of a peer that is reached through other agents. */
export function tunnelAddress(peer: string): string {
  return `${tunnelPrefix}/p2p/${peer}`
}

/**
 * Returns the multiaddr of an IP address and port, as a socket reports them. A zone (`%eth0`) is
 * left out.
 */
export function tcpAddress(host: string, port: number): string {
  return `${ipAddress(host)}/tcp/${port}`
}

/** Returns the multiaddr of a UDP socket. */
export function udpAddress(host: string, port: number): string {
  return `${ipAddress(host)}/udp/${port}`
}

/** Returns the address of shared memory that is negotiated over the socket at `path`. */
export function shmAddress(path: string): string {
  return `${shmPrefix}${encodeURIComponent(path)}`
}

/** Returns one part of an address that has to be of this kind. */
function partOf<Kind extends Place['kind'], Part extends keyof PlaceOf<Kind>>(
  address: string,
  kind: Kind,
  part: Part,
): Result<PlaceOf<Kind>[Part], AddressFault> {
  const parsed = parseAddress(address)
  if (!parsed.ok) return parsed
  const place: Place = parsed.value
  return place.kind === kind ? ok((place as PlaceOf<Kind>)[part]) : err('address_unsupported')
}

/** The address is read as that of its socket, because multiaddr has no shared memory. */
function parseShm(text: string): Result<Address, AddressFault> {
  const parsed = parseAddress(unixPrefix + text.slice(shmPrefix.length))
  if (!parsed.ok) return parsed
  const { address, peer, ...place } = parsed.value
  if (place.kind !== 'unix') return err('address_unsupported')
  const own = shmPrefix + address.slice(unixPrefix.length)
  return ok({ ...place, kind: 'shm', address: own, ...(peer === undefined ? {} : { peer }) })
}

function parseLibp2p(text: string): Result<Address, AddressFault> {
  const { address: whole, peer: named } = splitPeer(text)
  if (named === undefined) return err('address_peer')
  let components: Component[]
  try {
    components = multiaddr(whole.slice(libp2pPrefix.length)).getComponents()
  } catch {
    return err('address_malformed')
  }
  const written = canonical(components)
  const peer = components.at(-1)?.value
  if (written === undefined || peer === undefined) return err('address_peer')
  const target = { peer, multiaddr: written }
  return ok({ kind: 'libp2p', address: libp2pPrefix + written, peer, target })
}

function parseTunnel(text: string): Result<Address, AddressFault> {
  const { address } = splitPeer(text)
  const [, peer] = /^\/tunnel\/p2p\/([^/]+)$/u.exec(address) ?? []
  if (peer === undefined) return err('address_peer')
  if (!isEncodable([{ code: codeP2p, name: 'p2p', value: peer }])) return err('address_peer')
  return ok({ kind: 'tunnel', address, peer, target: peer })
}

function ipAddress(host: string): string {
  if (!host.includes(':')) return `/ip4/${host}`
  const zone = host.indexOf('%')
  return `/ip6/${zone < 0 ? host : host.slice(0, zone)}`
}

/** /wss is the older spelling of /tls/ws. */
function spellOut(components: readonly Component[]): readonly Component[] {
  const spelled = [
    { code: codeTls, name: 'tls' },
    { code: codeWs, name: 'ws' },
  ]
  return components.flatMap((component) => (component.name === 'wss' ? spelled : component))
}

function hasBadPort(text: string): boolean {
  const port = /\/(?:tcp|udp)\/([^/]*)/.exec(text)?.[1]
  return port !== undefined && !(/^(?:0|[1-9]\d{0,4})$/.test(port) && Number(port) <= 65_535)
}

function isEncodable(components: readonly Component[]): boolean {
  return canonical(components) !== undefined
}

function canonical(components: readonly Component[]): string | undefined {
  try {
    const built: Multiaddr = multiaddr([...components])
    return built.bytes.length > 0 ? built.toString() : undefined
  } catch {
    return undefined
  }
}
