// What `@myelin/transport` is in a browser: index.ts without sockets, and with the transport that
// browsers have.

export {
  parseAddress,
  splitPeer,
  tunnelAddress,
  tunnelTarget,
  udpAddress,
  udpEndpoint,
  websocketEndpoint,
} from './address.ts'
export type { UdpEndpoint } from './address-place.ts'
export { addressFaults, unnamedAddress } from './address-text.ts'
export { dialWithDeadline } from './dial-deadline.ts'
export { TransportError, type TransportErrorCode } from './errors.ts'
export { MemoryNetwork, memory, memoryDatagram } from './memory/memory.ts'
export { MemoryStream } from './memory/memory-stream.ts'
export type {
  ByteStream,
  ByteStreamHandlers,
  DatagramHandlers,
  DatagramSocket,
  DatagramTransport,
  DialOptions,
  Listener,
  StreamLanes,
  StreamTransport,
} from './ports.ts'
export { transports } from './transports.ts'
export {
  type MessageEvents,
  type MessageSocket,
  MessageStream,
  type MessageStreamNames,
} from './websocket/message-stream.ts'
