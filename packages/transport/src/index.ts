/**
 * Byte streams and datagrams between agents: the ports `StreamTransport` and `DatagramTransport`,
 * and their implementations.
 */
export {
  type Address,
  type AddressFault,
  addressFaults,
  ipcAddress,
  ipcPath,
  libp2pTarget,
  memoryName,
  parseAddress,
  pipePath,
  quicEndpoint,
  shmAddress,
  shmPath,
  splitPeer,
  tcpAddress,
  tcpEndpoint,
  tlsEndpoint,
  tunnelAddress,
  tunnelTarget,
  udpAddress,
  udpEndpoint,
  unnamedAddress,
  websocketEndpoint,
} from './address.ts'
export type {
  Libp2pTarget,
  TcpEndpoint,
  TlsEndpoint,
  UdpEndpoint,
  WebSocketEndpoint,
} from './address-place.ts'
export { type DialDeadlineOptions, dialWithDeadline } from './dial-deadline.ts'
export { abortedError, TransportError, type TransportErrorCode } from './errors.ts'
export { type FileOwnerOptions, type ForeignWriter, foreignWriterOf } from './file-owner.ts'
export { type IpcOptions, ipc } from './ipc/ipc.ts'
export { stdioStream } from './ipc/stdio-stream.ts'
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
export {
  findQuicOpenssl,
  type QuicEngineName,
  type QuicOpensslFound,
} from './quic/engine-choice.ts'
export { type QuicOptions, quic } from './quic/quic.ts'
export { type SharedMemoryOptions, withSharedMemory } from './shm/shared-loopback.ts'
export { type ShmOptions, shm } from './shm/shm.ts'
export { pollingVeto } from './shm-poller.ts'
export { transportErrorOf } from './system-errors.ts'
export { type SocketListen, type TcpOptions, tcp, tcpListener } from './tcp/tcp.ts'
export { endsOf } from './tcp/tcp-socket.ts'
export { type TlsListen, type TlsTransportOptions, tls, tlsListener } from './tls/tls.ts'
export {
  presentTlsGroups,
  type TlsIdentity,
  type TlsOptions,
  tlsGroups,
  tlsSuites,
} from './tls/tls-options.ts'
export type { TlsPeer, TlsVerifier } from './tls/tls-peer.ts'
export { pinOf } from './tls/tls-pins.ts'
export { transports } from './transports.ts'
export { type MulticastOptions, type UdpOptions, type UdpTransport, udp } from './udp/udp.ts'
export type { UdpCounts, UdpSocket } from './udp/udp-socket.ts'
export {
  type MessageEvents,
  type MessageSocket,
  MessageStream,
  type MessageStreamNames,
} from './websocket/message-stream.ts'
export { type WebSocketOptions, websocket } from './websocket/websocket.ts'
export { addressProblem, readAddress } from './written-address.ts'
