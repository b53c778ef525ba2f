// The published names of `myelin/transport`.

export {
  type ByteStream,
  type ByteStreamHandlers,
  type DatagramTransport,
  type DialOptions,
  type Listener,
  type StreamTransport,
  type TcpOptions,
  TransportError,
  type TransportErrorCode,
  tcp,
} from '@myelin/transport'
