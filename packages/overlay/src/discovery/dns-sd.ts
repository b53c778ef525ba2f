// The content of multicast DNS packets: a DNS-SD service (RFC 6763) with addresses in the form of
// libp2p's discovery, so that the tools of any system can list it. An agent is one instance, named
// by its unique id:
//
//   _myelin._udp.local                PTR  <agent id>._myelin._udp.local
//   <agent id>._myelin._udp.local     SRV  0 0 <port> <agent id>.local
//                                     TXT  "dnsaddr=/ip4/192.0.2.1/tcp/4001/p2p/<agent id>" …  "mesh=<mark>"
//   <agent id>.local                  A    192.0.2.1
//
// The mark tells members of a mesh, and no other agents, that the agent is one of them. A lifetime
// of 0 is a goodbye.

import {
  base64urlDecode,
  base64urlEncode,
  err,
  ok,
  type Result,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { parseAddress, splitPeer } from '@myelin/transport'
import { type Answer, decode, encode, type Packet, type Question } from 'dns-packet'
import { foundAddressesMax, mdnsPacketBytesMax, mdnsRecordsMax, mdnsTtlSeconds } from '../limits.ts'
import type { Announcement } from './ports.ts'

const service = '_myelin._udp.local'
/** Requested by tools that list all services of a network (RFC 6763 §9). */
const allServices = '_services._dns-sd._udp.local'
const authoritative = 1 << 10
const headerBytes = 12
/** The size of one string in a TXT record (RFC 1035 §3.3). */
const textBytesMax = 255

/** Why a packet was not accepted. */
export type DnsSdFault = 'dns_malformed' | 'dns_many_records' | 'agent_id' | 'agent_address'

/** An agent in a packet. */
export interface HeardAgent {
  readonly agent: AgentId
  readonly addresses: readonly string[]
  readonly mark: Uint8Array | undefined
  /** 0 if the agent says goodbye. */
  readonly ttlSeconds: number
}

/** A decoded packet. */
export interface HeardPacket {
  /** Whether the sender is looking for agents. */
  readonly isQuestion: boolean
  readonly id: number
  readonly questions: readonly Question[]
  readonly agents: readonly HeardAgent[]
}

export type Speaker = Pick<Announcement, 'agent' | 'mark' | 'addresses'>

/** Encodes a query for agents. */
export function encodeQuestion(): Uint8Array {
  return encode({ type: 'query', questions: [{ type: 'PTR', name: service }] })
}

/**
 * Includes as many of the addresses as fit, in order. `to` is a query whose answer goes only to its
 * sender.
 */
export function encodeAnnouncement(
  speaker: Speaker,
  ttlSeconds: number = mdnsTtlSeconds,
  to?: Pick<HeardPacket, 'id' | 'questions'>,
): Uint8Array {
  const addresses = speaker.addresses.slice(0, foundAddressesMax)
  for (;;) {
    const packet = encode({
      type: 'response',
      flags: authoritative,
      ...(to && { id: to.id, questions: [...to.questions] }),
      // Queries from other ports may come from programs without multicast DNS, which would read the
      // bit as a part of the class (§6.7).
      ...recordsOf({ ...speaker, addresses }, ttlSeconds, to === undefined),
    })
    if (packet.length <= mdnsPacketBytesMax || addresses.length === 0) return packet
    addresses.pop()
  }
}

/**
 * `flush`: records that belong only to this agent replace those that were received before (RFC 6762
 * §10.2).
 */
function recordsOf(
  { agent, mark, addresses }: Speaker,
  ttl: number,
  flush: boolean,
): Partial<Packet> {
  const name = `${agent}.${service}`
  const target = `${agent}.local`
  const texts = addresses
    .map((address) => `dnsaddr=${address}/p2p/${agent}`)
    .filter((text) => utf8Encode(text).length <= textBytesMax)
  if (mark !== undefined) texts.push(`mesh=${base64urlEncode(mark)}`)
  const [, host, port] =
    addresses
      .map((address) => /^\/ip4\/([\d.]+)\/(?:tcp|udp)\/(\d+)/.exec(address))
      .find(Boolean) ?? []
  const place: Answer[] =
    host === undefined
      ? []
      : [
          { type: 'SRV', name, ttl, flush, data: { port: Number(port), target } },
          { type: 'A', name: target, ttl, flush, data: host },
        ]
  // Other agents have this record too, so an agent that leaves does not remove it (§10.1).
  const shared: Answer[] = ttl === 0 ? [] : [{ type: 'PTR', name: allServices, ttl, data: service }]
  return {
    answers: [
      ...shared,
      { type: 'PTR', name: service, ttl, data: name },
      { type: 'TXT', name, ttl, flush, data: texts.length > 0 ? texts : [''] },
    ],
    additionals: place,
  }
}

/** Packets about other services result in neither a query nor agents. */
export function decodeDnsSd(bytes: Uint8Array): Result<HeardPacket, DnsSdFault> {
  if (bytes.length < headerBytes) return err('dns_malformed')
  const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  // The decoder allocates memory for as many records as the header claims.
  let records = 0
  for (let at = 4; at < headerBytes; at += 2) records += view.readUInt16BE(at)
  if (records > mdnsRecordsMax) return err('dns_many_records')
  let packet: Packet
  try {
    packet = decode(view)
  } catch {
    return err('dns_malformed')
  }
  const { id = 0, questions = [], answers = [], additionals = [] } = packet
  const agents: HeardAgent[] = []
  for (const record of packet.type === 'response' ? [...answers, ...additionals] : []) {
    if (record.type !== 'TXT' || !record.name.toLowerCase().endsWith(`.${service}`)) continue
    const heard = readAgent(record.name, record.data, record.ttl ?? 0)
    if (!heard.ok) return heard
    agents.push(heard.value)
  }
  // An answer repeats the question. Others are left out, so that a query cannot choose its size.
  const asked = (packet.type === 'query' ? questions : []).find(({ name, type }) => {
    const isAsked = [service, allServices].includes(name.toLowerCase())
    return isAsked && ['PTR', 'ANY'].includes(type)
  })
  return ok({ isQuestion: asked !== undefined, id, questions: asked ? [asked] : [], agents })
}

function readAgent(
  name: string,
  data: unknown,
  ttlSeconds: number,
): Result<HeardAgent, DnsSdFault> {
  const parsed = parseAgentId(name.slice(0, -service.length - 1))
  if (!parsed.ok) return err('agent_id')
  const addresses: string[] = []
  let mark: Uint8Array | undefined
  for (const item of Array.isArray(data) ? (data as Uint8Array[]) : []) {
    const text = utf8Decode(item) ?? ''
    if (text.startsWith('mesh=')) mark = base64urlDecode(text.slice('mesh='.length))
    if (!text.startsWith('dnsaddr=') || addresses.length >= foundAddressesMax) continue
    const { address, peer } = splitPeer(text.slice('dnsaddr='.length))
    // An address of another agent under this name would mislead its callers.
    if (peer !== parsed.value) return err('agent_address')
    // Addresses that this agent cannot dial are left out.
    if (parseAddress(address).ok) addresses.push(address)
  }
  return ok({ agent: parsed.value, addresses, mark, ttlSeconds })
}
