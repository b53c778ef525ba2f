// UDP with node:dgram, unicast and multicast. Where the system can, datagrams move in batches. It does not encrypt; the sender does.
//
// A multicast group is used like any address: binding it joins the group, and sending to it reaches
// all members (RFC 1112; IPv6: RFC 4291 §2.7). By default no datagram is larger than 1,200 bytes,
// which every path should carry (RFC 9000 §14.1). Node.js cannot set the bit that forbids the
// network to fragment larger ones.

import { type BindOptions, createSocket, type Socket } from 'node:dgram'
import { type Logger, silentLogger } from '@myelin/base'
import { udpAddress, udpEndpoint } from '../address.ts'
import type { UdpEndpoint } from '../address-place.ts'
import { addressError } from '../address-text.ts'
import { integerOption, optionError } from '../errors.ts'
import {
  datagramBytesMax,
  multicastTtlDefault,
  multicastTtlMax,
  udpDatagramBytesDefault,
  udpSendQueueBytesDefault,
  udpSendQueueBytesMax,
  udpSocketBufferBytesMax,
  udpSocketBufferBytesMin,
} from '../limits.ts'
import type { DatagramTransport } from '../ports.ts'
import { transportErrorOf } from '../system-errors.ts'
import { batchCalls } from './batch-calls.ts'
import { bindDescriptor } from './descriptor.ts'
import { guestOf } from './guest-socket.ts'
import { linkSenders } from './link-senders.ts'
import { UdpDatagramSocket, type UdpSocket } from './udp-socket.ts'

/** Options for multicast. */
export interface MulticastOptions {
  /**
   * One of the interface's addresses; for IPv6 its name, as in `::%eth0`. By default the system
   * chooses.
   */
  readonly interface?: string
  /** Hops that datagrams may take. With 1 they stay in the local network. */
  readonly ttl?: number
  /** Whether members on this machine receive the datagrams, including the sender. */
  readonly loopback?: boolean
  /**
   * Outside Linux, a member of a group also receives what anyone sends straight to its port. With
   * this, it drops datagrams from outside the networks of this machine there.
   */
  readonly isLinkOnly?: boolean
}

/** Options of the transport `udp`. */
export interface UdpOptions {
  /**
   * Size of the largest datagram to send, in bytes. Above 1,200 the network may fragment it, and
   * all of it is lost with any fragment.
   */
  readonly datagramBytesMax?: number
  /** Bytes that may wait for the system. Further datagrams are dropped. */
  readonly sendQueueBytesMax?: number
  /** SO_RCVBUF and SO_SNDBUF in bytes. The default is that of the system. */
  readonly receiveBufferBytes?: number
  readonly sendBufferBytes?: number
  readonly multicast?: MulticastOptions
  /** Logs errors that have no caller. */
  readonly logger?: Logger
}

/** The UDP transport. */
export interface UdpTransport extends DatagramTransport {
  bind(address: string): Promise<UdpSocket>
}

interface UdpSettings {
  readonly datagramBytesMax: number
  readonly sendQueueBytesMax: number
  readonly receiveBufferBytes: number | undefined
  readonly sendBufferBytes: number | undefined
  readonly multicastInterface: string | undefined
  readonly ttl: number
  readonly isLoopback: boolean
  readonly isLinkOnly: boolean
  readonly logger: Logger
}

/** Makes a transport for /ip4|ip6/…/udp/…. Binding a multicast address joins the group. */
export function udp(options: UdpOptions = {}): UdpTransport {
  const settings = checkedSettings(options)
  return {
    kind: 'datagram',
    name: 'udp',
    handles: (address) => udpEndpoint(address).ok,
    bind: async (address) => {
      const read = udpEndpoint(address)
      if (!read.ok) throw addressError(address, read.fault)
      return bindSocket(address, read.value, settings)
    },
  }
}

function checkedSettings(options: UdpOptions): UdpSettings {
  const { multicast = {}, logger = silentLogger } = options
  const largest = options.datagramBytesMax ?? udpDatagramBytesDefault
  const queue = options.sendQueueBytesMax ?? udpSendQueueBytesDefault
  const ttl = multicast.ttl ?? multicastTtlDefault
  if (multicast.interface === '')
    throw optionError('multicast.interface is empty; set an address or leave it out')
  return {
    datagramBytesMax: integerOption('datagramBytesMax', largest, 1, datagramBytesMax),
    sendQueueBytesMax: integerOption('sendQueueBytesMax', queue, 1, udpSendQueueBytesMax),
    receiveBufferBytes: bufferOption('receiveBufferBytes', options.receiveBufferBytes),
    sendBufferBytes: bufferOption('sendBufferBytes', options.sendBufferBytes),
    multicastInterface: multicast.interface,
    ttl: integerOption('multicast.ttl', ttl, 0, multicastTtlMax),
    isLoopback: multicast.loopback ?? true,
    isLinkOnly: multicast.isLinkOnly ?? false,
    logger,
  }
}

function bufferOption(name: string, value: number | undefined): number | undefined {
  if (value === undefined) return undefined
  return integerOption(name, value, udpSocketBufferBytesMin, udpSocketBufferBytesMax)
}

async function bindSocket(
  address: string,
  endpoint: UdpEndpoint,
  settings: UdpSettings,
): Promise<UdpSocket> {
  const { family } = endpoint
  const isGroup = isMulticast(endpoint)
  const guest = isGroup ? undefined : guestOf(endpoint.host, endpoint.port)
  if (guest !== undefined)
    return new UdpDatagramSocket(guest, {
      localAddress: udpAddress(endpoint.host, endpoint.port),
      family,
      ...settings,
    })
  const socket = createSocket({
    type: family === 4 ? 'udp4' : 'udp6',
    // Each address family has its own socket, so that an address tells which peers can be reached.
    ipv6Only: family === 6,
    // Members of a group on one machine share its port. Any other port has one owner.
    reuseAddr: isGroup,
    // Addresses are never names. This answers at once, so the system has a datagram when `send`
    // returns.
    lookup: (host, _options, callback) => callback(null, host, family),
  })
  try {
    const local = isGroup ? groupHost(endpoint, settings.multicastInterface) : endpoint.host
    const calls = batchCalls()
    const binding = { host: local, port: endpoint.port, family, isShared: isGroup }
    const fd = calls && bindDescriptor(calls, binding)
    await bound(socket, fd === undefined ? { address: local, port: endpoint.port } : { fd })
    configure(socket, endpoint, isGroup, settings)
    const host = isGroup ? endpoint.host : socket.address().address
    return new UdpDatagramSocket(socket, {
      localAddress: udpAddress(host, socket.address().port),
      family,
      datagramBytesMax: settings.datagramBytesMax,
      sendQueueBytesMax: settings.sendQueueBytesMax,
      logger: settings.logger,
      ...(isGroup && settings.isLinkOnly && !canBindGroup() ? { admits: linkSenders() } : {}),
      ...(calls === undefined || fd === undefined ? {} : { batched: { fd, calls } }),
    })
  } catch (cause) {
    socket.close()
    throw transportErrorOf(cause, `cannot bind ${address}`)
  }
}

function bound(socket: Socket, place: BindOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.once('error', reject)
    socket.bind({ ...place, exclusive: true }, () => {
      socket.off('error', reject)
      resolve()
    })
  })
}

/** Throws the errors of the system, at the latest before anything is sent. */
function configure(
  socket: Socket,
  { host, family }: UdpEndpoint,
  isGroup: boolean,
  settings: UdpSettings,
): void {
  const { receiveBufferBytes, sendBufferBytes, multicastInterface } = settings
  if (receiveBufferBytes !== undefined) socket.setRecvBufferSize(receiveBufferBytes)
  if (sendBufferBytes !== undefined) socket.setSendBufferSize(sendBufferBytes)
  socket.setMulticastTTL(settings.ttl)
  socket.setMulticastLoopback(settings.isLoopback)
  const outward = multicastInterface ?? ownInterface(host, family, isGroup)
  if (outward !== undefined) socket.setMulticastInterface(outward)
  if (isGroup) socket.addMembership(host, multicastInterface)
}

/** A socket with a specific address also uses it for sending to groups. */
function ownInterface(host: string, family: 4 | 6, isGroup: boolean): string | undefined {
  return family === 4 && !isGroup && host !== '0.0.0.0' ? host : undefined
}

/**
 * Windows refuses to bind a group address. macOS and the BSDs bind it, but then take it as the
 * source of each datagram and refuse to send.
 */
function canBindGroup(): boolean {
  return process.platform === 'linux' || process.platform === 'android'
}

/**
 * A socket that is bound to the group itself receives nothing else on its port. A group with
 * link-local scope is different on each link, so it needs the zone of the interface (RFC 4007 §11).
 */
function groupHost({ host, family }: UdpEndpoint, multicastInterface: string | undefined): string {
  if (!canBindGroup()) return family === 4 ? '0.0.0.0' : '::'
  const zone = /%.+$/.exec(multicastInterface ?? '')
  return family === 6 && zone !== null ? host + zone[0] : host
}

/** 224.0.0.0/4 (RFC 1112 §4) and ff00::/8 (RFC 4291 §2.7), in canonical spelling. */
function isMulticast({ host, family }: UdpEndpoint): boolean {
  if (family === 6) return /^ff[0-9a-f]{2}:/i.test(host)
  const first = Number(host.slice(0, host.indexOf('.')))
  return first >= 224 && first <= 239
}
