// The transport ports: what a session needs from the connection below it. A byte stream is reliable
// and ordered (TCP, IPC, memory, TLS, a QUIC stream); a datagram socket is neither (UDP). Every
// implementation passes the compliance suite of @myelin/testkit.

/** The callbacks of a byte stream. Each finishes before the next is called. None may throw. */
export interface ByteStreamHandlers {
  /**
   * Bytes from the peer. The memory belongs to the receiver, and the transport does not use it
   * again, unless the receiver `borrowsChunks`.
   */
  data(chunk: Uint8Array): void
  /**
   * While this is true, `data` keeps no view of its chunk. The transport may then pass a part of a
   * buffer that it uses again.
   */
  readonly borrowsChunks?: boolean | undefined
  /** The write buffer has room again, after a `write` that returned false. */
  drain(): void
  /** The peer will send nothing more. You may still be able to write. */
  end(): void
  /**
   * The stream has ended. This is called once, after everything else. `error` is set if it did not
   * end normally.
   */
  closed(error?: Error): void
}

/** A reliable, ordered connection to a peer. */
export interface ByteStream {
  readonly kind: 'stream'
  /** The name of the transport, such as `tcp`, `ipc` or `memory`. */
  readonly transport: string
  /** The multiaddr of this end. */
  readonly localAddress: string
  /** The multiaddr of the other end, as far as it is known. */
  readonly remoteAddress: string
  /** The first hop, if that is not the peer: the URL of a proxy without its login, or the id of the neighbour in a tunnel. */
  readonly via?: string | undefined
  /**
   * Bytes that only the two ends of an outer secure channel know (TLS exporter). The session adds
   * them to its handshake.
   */
  readonly channelBinding?: Uint8Array
  /** The certificates that the peer has shown in the outer handshake, in DER, its own one first. */
  readonly peerCertificates?: readonly Uint8Array[]
  /** Undefined if the connection has no further streams. */
  readonly lanes?: StreamLanes
  /** Bytes that `write` has accepted and the operating system has not. */
  readonly bufferedBytes: number
  /**
   * Whether the system has copied everything that was written, so that a writer may reuse or
   * release its bytes. Undefined if the transport passes the bytes themselves to the peer.
   */
  readonly isHandedOver?: boolean
  /** Whether a short write costs as much as a long one, as in the cells of an onion route. */
  readonly isPadded?: boolean
  /** Sets the callbacks and starts the delivery. Call it once. Nothing is lost before. */
  attach(handlers: ByteStreamHandlers): void
  /**
   * Queues bytes, which belong to the stream from then on. Returns false if the buffer is above its
   * high-water mark: the bytes were accepted, but you should wait for `drain`. After the end, bytes
   * are ignored.
   */
  write(bytes: Uint8Array): boolean
  /**
   * Holds back writes until `uncork`, so that several reach the system together. Calls can be
   * nested.
   */
  cork(): void
  /** Sends the writes that `cork` has held back. */
  uncork(): void
  /** Stops reading, so that the peer's writes are held up on its side. */
  pause(): void
  /** Continues reading. */
  resume(): void
  /** Sends what is buffered, and then ends this direction. */
  end(): void
  /** Drops everything at once. `closed` follows. */
  destroy(error?: Error): void
}

/**
 * Further byte streams of the same connection. A packet that is lost on one does not delay the
 * others (QUIC).
 */
export interface StreamLanes {
  /** Opens a byte stream to the same peer. Bytes that are written before it is open wait in it. */
  open(): ByteStream
  /**
   * Sets the callback for streams that the peer opens. It has to call `attach` in the same turn.
   */
  accept(onStream: (stream: ByteStream) => void): void
}

/** The callbacks of a datagram socket. */
export interface DatagramHandlers {
  /** One complete datagram. The memory belongs to the receiver. */
  message(bytes: Uint8Array, from: string): void
  closed(error?: Error): void
}

/** Sends and receives datagrams, which may be lost. */
export interface DatagramSocket {
  readonly kind: 'datagram'
  readonly transport: string
  readonly localAddress: string
  /** Size of the largest datagram that `send` accepts, in bytes. */
  readonly datagramBytesMax: number
  attach(handlers: DatagramHandlers): void
  /**
   * Sends one datagram, which may be lost. Returns false if it was dropped on this side: it is too
   * large, the buffer is full, or the socket is closed.
   */
  send(bytes: Uint8Array, to: string): boolean
  close(): Promise<void>
}

/** Options for dialling. */
export interface DialOptions {
  /** When this aborts, the dial rejects with `TRANSPORT_ABORTED`. */
  readonly signal?: AbortSignal
}

/** A listener. Closing it leaves the accepted streams open. */
export interface Listener extends AsyncDisposable {
  /** The multiaddrs that peers can dial, with the actual ports. */
  readonly addresses: readonly string[]
  close(): Promise<void>
}

/** Opens and accepts byte streams. */
export interface StreamTransport {
  readonly kind: 'stream'
  readonly name: string
  /** Whether this transport can dial or listen on the address. */
  handles(address: string): boolean
  /** Opens a stream to the address. Rejects with a `TransportError`. */
  dial(address: string, options?: DialOptions): Promise<ByteStream>
  /** Calls `onStream` for each incoming stream, which has to call its `attach` in the same turn. */
  listen(address: string, onStream: (stream: ByteStream) => void): Promise<Listener>
}

/** Opens datagram sockets. */
export interface DatagramTransport {
  readonly kind: 'datagram'
  readonly name: string
  handles(address: string): boolean
  /** Opens a socket on `address`. It exchanges datagrams with any peer of the same transport. */
  bind(address: string): Promise<DatagramSocket>
}

/** Any transport. */
export type Transport = StreamTransport | DatagramTransport
