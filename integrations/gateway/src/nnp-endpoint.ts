// The gateway for peers that speak only the neural network protocol. It listens and dials over TLS
// with certificates on both sides, and passes messages to the agent's handlers under the same rules
// as messages of sessions.

import { type Logger, silentLogger } from '@myelin/base'
import { checkOptions, is } from '@myelin/base/options'
import type { AgentId } from '@myelin/identity'
import { type ByteStream, type TlsTransportOptions, type TlsVerifier, tls } from '@myelin/transport'
import { NnpDecoder, type NnpPayloads, nnpHandshakeBytesMax } from '@myelin/wire'
import { GatewayError } from './errors.ts'
import { nnpConnectionsMax } from './limits.ts'
import { candidateOf, NnpConnection, type NnpDataType } from './nnp-connection.ts'
import type { NnpParts, NnpPeer } from './nnp-ports.ts'

/** Options of `nnpEndpoint`. */
export interface NnpEndpointOptions extends Omit<NnpParts, 'logger'> {
  readonly logger?: Logger
  /** The key and certificate chain, either fixed or requested in each handshake. */
  readonly tls: Pick<
    TlsTransportOptions,
    'key' | 'cert' | 'identity' | 'versionMin' | 'balancers' | 'proxy' | 'dialTimeoutMs'
  >
}

/** A gateway for peers that speak the neural network protocol. */
export interface NnpEndpoint extends AsyncDisposable {
  /** The multiaddrs that peers can dial. */
  readonly addresses: readonly string[]
  /** The peers that are connected now. */
  peers(): NnpPeer[]
  /** Starts to listen at an address such as `/ip4/0.0.0.0/tcp/8443/tls`. */
  listen(address: string): Promise<void>
  /**
   * Connects to a peer and introduces this agent. Throws `GATEWAY_REFUSED`, or whatever the
   * transport throws.
   */
  connect(address: string, options?: { readonly signal?: AbortSignal }): Promise<NnpPeer>
  /**
   * Sends a message to a connected peer, and resolves when its connection has taken the message.
   * Throws `GATEWAY_PEER_UNKNOWN`, `GATEWAY_FORBIDDEN` or `GATEWAY_CLOSED`.
   */
  send<Type extends NnpDataType>(to: AgentId, type: Type, payload: NnpPayloads[Type]): Promise<void>
  /** Ends all connections and stops listening. */
  close(): Promise<void>
}

/** Creates the gateway. It accepts no connection before you call `listen`. */
export function nnpEndpoint(options: NnpEndpointOptions): NnpEndpoint {
  const { admission, log, logger = silentLogger } = options
  const connections = new Set<NnpConnection>()
  const byAgent = new Map<AgentId, NnpConnection>()
  const listeners: { readonly addresses: readonly string[]; close(): Promise<void> }[] = []
  let isClosed = false

  const verifyPeer: TlsVerifier = ({ chain, role }) => {
    const grant = admission.admit({ chain, role })
    if (grant.ok) return undefined
    log.record({ kind: 'nnp-refused', severity: 'warning', reason: grant.fault })
    return grant.fault
  }
  const transport = tls({
    ...options.tls,
    verifyPeer,
    logger,
    connectionsMax: nnpConnectionsMax,
  })
  const watch = admission.watch(() => {
    for (const connection of connections) connection.recheck()
  })

  function connectionOf(stream: ByteStream, isDialler: boolean): NnpConnection | undefined {
    const grant = admission.admit(candidateOf(stream, isDialler))
    if (!grant.ok || isClosed || connections.size >= nnpConnectionsMax) {
      stream.attach({ data: () => {}, drain: () => {}, end: () => {}, closed: () => {} })
      stream.destroy()
      return undefined
    }
    const connection = new NnpConnection({
      ...options,
      logger,
      stream,
      isDialler,
      grant: grant.value,
      // A peer that has not been admitted may send only its handshake.
      decoder: new NnpDecoder({ payloadBytesMax: nnpHandshakeBytesMax }),
      opened: (one) => {
        const { agent } = one.grant
        byAgent.get(agent)?.end('replaced by a new connection')
        byAgent.set(agent, one)
        logger.log('info', 'nnp-connected', { ...one.peer })
      },
      closed: (one) => {
        const { agent } = one.grant
        connections.delete(one)
        if (byAgent.get(agent) === one) byAgent.delete(agent)
      },
    })
    connections.add(connection)
    return connection
  }

  async function close(): Promise<void> {
    isClosed = true
    watch[Symbol.dispose]()
    await Promise.all(listeners.map((listener) => listener.close()))
    for (const connection of connections) connection.end('going away')
  }

  return {
    get addresses() {
      return listeners.flatMap(({ addresses }) => addresses)
    },
    peers: () => [...byAgent.values()].flatMap(({ peer }) => peer ?? []),
    listen: async (address) => {
      listeners.push(await transport.listen(address, (stream) => void connectionOf(stream, false)))
    },
    connect: async (address, dialOptions) => {
      checkOptions('nnp.connect', dialOptions, { signal: is.signal })
      const connection = connectionOf(await transport.dial(address, dialOptions), true)
      if (connection !== undefined) return await connection.ready
      const message = 'the endpoint is closed, or has no room for one more connection'
      throw new GatewayError('GATEWAY_CLOSED', message, { kind: 'recoverable' })
    },
    send: async (to, type, payload) => {
      const connection = byAgent.get(to)
      if (connection === undefined) {
        const message = `${to} is not connected over the neural network protocol; call connect first`
        throw new GatewayError('GATEWAY_PEER_UNKNOWN', message, { kind: 'usage' })
      }
      await connection.send({ type, payload } as Parameters<NnpConnection['send']>[0])
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}
