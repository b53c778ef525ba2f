// What `@myelin/transport` is in a browser: index.ts without sockets, and with the transport that
// browsers have.

export {
  type Address,
  type AddressFault,
  addressFaults,
  parseAddress,
  splitPeer,
  tunnelAddress,
  tunnelTarget,
  udpAddress,
  udpEndpoint,
  unnamedAddress,
  websocketEndpoint,
} from './address.ts'
export type { UdpEndpoint, WebSocketEndpoint } from './address-place.ts'
export { type DialDeadlineOptions, dialWithDeadline } from './dial-deadline.ts'
export { TransportError, type TransportErrorCode } from './errors.ts'
export {
  type MemoryListener,
  MemoryNetwork,
  type MemoryNetworkOptions,
  type MemoryOptions,
  memory,
  memoryDatagram,
} from './memory/memory.ts'
export { MemoryStream, type MemoryStreamPair } from './memory/memory-stream.ts'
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
  Transport,
} from './ports.ts'
export { transports } from './transports.ts'
export {
  type MessageEvents,
  type MessageSocket,
  MessageStream,
  type MessageStreamNames,
} from './websocket/message-stream.ts'
export { type WebSocketClientOptions, websocketClient } from './websocket/websocket-client.ts'
