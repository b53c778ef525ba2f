/**
 * Byte streams and datagrams between agents: the ports `StreamTransport` and `DatagramTransport`,
 * and their implementations.
 */
export {
  ipcPath,
  libp2pTarget,
  memoryName,
  parseAddress,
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
  websocketEndpoint,
} from './address.ts'
export type { TcpEndpoint, UdpEndpoint } from './address-place.ts'
export { addressFaults, ipcAddress, pipePath, unnamedAddress } from './address-text.ts'
export { dialWithDeadline } from './dial-deadline.ts'
export { abortedError, TransportError, type TransportErrorCode } from './errors.ts'
export { foreignWriterOf } from './file-owner.ts'
export { ipc } from './ipc/ipc.ts'
export { stdioStream } from './ipc/stdio-stream.ts'
export { dialSocket } from './ipc/unix-client.ts'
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
export { findQuicOpenssl, type QuicOpensslFound } from './quic/engine-choice.ts'
export { type QuicOptions, quic } from './quic/quic.ts'
export { withSharedMemory } from './shm/shared-loopback.ts'
export { type ShmOptions, shm } from './shm/shm.ts'
export { pollingVeto } from './shm-poller.ts'
export { transportErrorOf } from './system-errors.ts'
export { type TcpOptions, tcp, tcpListener } from './tcp/tcp.ts'
export { endsOf } from './tcp/tcp-socket.ts'
export { type TlsTransportOptions, tls, tlsListener } from './tls/tls.ts'
export {
  presentTlsGroups,
  type TlsIdentity,
  type TlsOptions,
  tlsGroups,
} from './tls/tls-options.ts'
export type { TlsPeer, TlsVerifier } from './tls/tls-peer.ts'
export { pinOf } from './tls/tls-pins.ts'
export { tlsSuites } from './tls/tls-suites.ts'
export { transports } from './transports.ts'
export type { UdpTransport } from './udp/udp.ts'
export { udp } from './udp/udp.ts'
export type { UdpSocket } from './udp/udp-socket.ts'
export {
  type MessageEvents,
  type MessageSocket,
  MessageStream,
  type MessageStreamNames,
} from './websocket/message-stream.ts'
export { type WebSocketOptions, websocket } from './websocket/websocket.ts'
export { addressProblem, readAddress } from './written-address.ts'
