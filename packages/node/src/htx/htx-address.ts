// Addresses of agents behind a web site:
//
// /dns/…/tcp/443/htx/<code>            within TLS; /tls/htx means the same
// /dns/…/tcp/443/tls/ws/htx/<code>     within a WebSocket, which passes proxies; /ws/htx is without TLS
// /dns/…/udp/443/quic-v1/htx/<code>    within QUIC
//
// code = key id(8) · public key(32) · [bits of work(1)], in base64url

import { base64urlDecode, base64urlEncode, concatBytes } from '@myelin/base'
import { type TicketKey, ticketKeyIdBytes, ticketWorkBitsMax } from '@myelin/privacy'
import { splitPeer, type TcpEndpoint, tcpEndpoint } from '@myelin/transport'

export type HtxWay = 'tls' | 'wss' | 'ws' | 'quic'

export interface HtxAddress {
  readonly way: HtxWay
  readonly endpoint: TcpEndpoint
  /** Missing in an address to listen on. */
  readonly service: TicketKey | undefined
}

/** What stands between the port and the code. */
export const waySuffixes: Readonly<Record<HtxWay, string>> = {
  tls: '/htx',
  wss: '/tls/ws/htx',
  ws: '/ws/htx',
  quic: '/quic-v1/htx',
}

const ways: ReadonlyMap<string, HtxWay> = new Map([
  ['tcp', 'tls'],
  ['tcp/tls', 'tls'],
  ['tcp/tls/ws', 'wss'],
  ['tcp/wss', 'wss'],
  ['tcp/ws', 'ws'],
  ['udp/quic-v1', 'quic'],
])
const form = /^(\/\w+\/[^/]+)\/(tcp|udp)\/(\d+)([\w/-]*?)\/htx(?:\/([\w-]+))?$/
const workAt = ticketKeyIdBytes + 32

export function parseHtxAddress(address: string): HtxAddress | undefined {
  const [, host, protocol, port, layers, code] = form.exec(splitPeer(address).address) ?? []
  const way = ways.get(`${protocol}${layers}`)
  if (way === undefined) return undefined
  const endpoint = tcpEndpoint(`${host}/tcp/${port}`)
  const service = code === undefined ? undefined : decodeCode(code)
  if (!endpoint.ok || (code !== undefined && service === undefined)) return undefined
  return { way, endpoint: endpoint.value, service }
}

export function encodeCode({ id, publicKey, workBits = 0 }: TicketKey): string {
  return base64urlEncode(
    concatBytes(id, publicKey, Uint8Array.from(workBits > 0 ? [workBits] : [])),
  )
}

function decodeCode(code: string): TicketKey | undefined {
  const bytes = base64urlDecode(code)
  if (bytes === undefined || bytes.length < workAt || bytes.length > workAt + 1) return undefined
  const workBits = bytes[workAt] ?? 0
  const [id, publicKey] = [
    bytes.subarray(0, ticketKeyIdBytes),
    bytes.subarray(ticketKeyIdBytes, workAt),
  ]
  return workBits > ticketWorkBitsMax ? undefined : { id, publicKey, workBits }
}
