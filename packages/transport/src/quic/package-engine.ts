// QUIC by the package @chainsafe/libp2p-quic.

import { optionError } from '../errors.ts'
import { quicShutdownMs, quicSocketBufferBytes } from '../limits.ts'
import type {
  EngineClient,
  EngineConnection,
  EngineServer,
  EngineSettings,
  QuicEngine,
} from './quic-engine.ts'
import { bindingOf } from './quic-greeting.ts'
import {
  loadQuic,
  type NativeClient,
  type NativeConnection,
  type NativeServer,
  type QuicIdentity,
  quicIdentity,
  remoteOf,
} from './quic-native.ts'

/** Throws `TRANSPORT_UNAVAILABLE` if the package is missing. */
export async function packageEngine(settings: EngineSettings): Promise<QuicEngine> {
  const native = await loadQuic()
  const identity = quicIdentity(native, {
    handshakeTimeout: settings.handshakeTimeoutMs,
    shutdownTimeout: quicShutdownMs,
    maxIdleTimeout: settings.idleTimeoutMs,
    keepAliveInterval: settings.keepAliveMs,
    // In addition to the lanes there are the main stream, and the one that confirms that everything
    // was read.
    maxConcurrentStreamLimit: settings.lanesMax + 2,
    maxStreamData: settings.windowBytes,
    maxConnectionData: 2 * settings.windowBytes,
    receiveBufferSize: quicSocketBufferBytes,
    sendBufferSize: quicSocketBufferBytes,
  })
  return {
    listen: async (host, port) => {
      if (settings.requireCookie === true)
        throw optionError(
          'the package for QUIC has no cookies; use OpenSSL, or unset requireCookie',
        )
      return new PackageServer(new native.Server(identity.config, host, port), identity)
    },
    client: async (family) =>
      new PackageClient(new native.Client(identity.config, family === 4 ? 0 : 1), identity),
  }
}

class PackageServer implements EngineServer {
  readonly port: number
  readonly #server: NativeServer
  readonly #identity: QuicIdentity

  constructor(server: NativeServer, identity: QuicIdentity) {
    this.port = server.port()
    this.#server = server
    this.#identity = identity
  }

  async accept(): Promise<EngineConnection> {
    const connection = await this.#server.inboundConnection()
    return connectionOf(connection, (peer) => bindingOf(peer, this.#identity.publicKey))
  }

  close(): Promise<void> {
    return this.#server.abort()
  }
}

class PackageClient implements EngineClient {
  readonly #client: NativeClient
  readonly #identity: QuicIdentity

  constructor(client: NativeClient, identity: QuicIdentity) {
    this.#client = client
    this.#identity = identity
  }

  dial(host: string, port: number) {
    let isCancelled = false
    let open: NativeConnection | undefined
    const connecting = async () => {
      open = await this.#client.outboundConnection(host, port)
      // A connection that arrives too late has no owner.
      if (isCancelled) open.abort()
      return connectionOf(open, (peer) => bindingOf(this.#identity.publicKey, peer))
    }
    const cancel = () => {
      isCancelled = true
      open?.abort()
    }
    return { connection: connecting(), cancel }
  }

  close(): void {
    this.#client.abort()
  }
}

function connectionOf(
  link: NativeConnection,
  bind: (peerKey: Uint8Array) => Uint8Array,
): EngineConnection {
  const remote = remoteOf(link)
  if (remote === undefined) {
    link.abort()
    throw new Error("cryptographic handshake: the peer's certificate has no Ed25519 key")
  }
  const { host, port, publicKey } = remote
  return { link, host, port, channelBinding: bind(publicKey) }
}
