// A transport that carries sessions over libp2p. An agent is reached by its id, over any path that
// libp2p has to it. Each session is one stream with a protocol id of Myelin, also over a relayed
// connection.

import type { Connection } from '@libp2p/interface'
import { describeError } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import {
  type ByteStream,
  type DialOptions,
  type Listener,
  libp2pTarget,
  type StreamTransport,
  TransportError,
} from '@myelin/transport'
import { sessionsOfConnectionMax } from './limits.ts'
import { sessionProtocol, sessionStream } from './session-stream.ts'
import type { Swarm } from './swarm.ts'

/** The node that carries the sessions. */
export interface SessionNode {
  readonly agent: AgentId
  readonly swarm: Swarm
  readonly addresses: readonly string[]
  connection(peer: string): Connection | undefined
  dial(target: string, options: { readonly signal?: AbortSignal | undefined }): Promise<unknown>
}

/** Returns the address under which the agent of a node listens for sessions. */
export function sessionAddress({ agent }: Pick<SessionNode, 'agent'>): string {
  return `/libp2p/p2p/${agent}`
}

/** Creates a transport for addresses `/libp2p/…/p2p/<agent id>`. */
export function libp2pTransport(node: SessionNode): StreamTransport {
  return {
    kind: 'stream',
    name: 'libp2p',
    handles: (address) => libp2pTarget(address).ok,
    dial: (address, options) => dial(node, address, options),
    listen: (address, onStream) => listen(node, address, onStream),
  }
}

async function dial(
  node: SessionNode,
  address: string,
  { signal }: DialOptions = {},
): Promise<ByteStream> {
  const target = libp2pTarget(address)
  if (!target.ok) throw foreignAddress(address)
  const { peer, multiaddr } = target.value
  try {
    signal?.throwIfAborted()
    await node.dial(multiaddr, { signal })
    const connection = node.connection(peer)
    if (connection === undefined) throw new Error('the connection has ended')
    const options = { ...(signal && { signal }), runOnLimitedConnection: true }
    return sessionStream(await connection.newStream(sessionProtocol, options), connection)
  } catch (cause) {
    throw dialError(address, cause, signal)
  }
}

async function listen(
  node: SessionNode,
  address: string,
  onStream: (stream: ByteStream) => void,
): Promise<Listener> {
  const target = libp2pTarget(address)
  if (!target.ok || target.value.peer !== node.agent) throw foreignAddress(address)
  const { swarm } = node
  if (swarm.getProtocols().includes(sessionProtocol)) {
    const message = `${address} has a listener already; close that one first`
    throw new TransportError('TRANSPORT_IN_USE', message, { kind: 'usage' })
  }
  await swarm.handle(
    sessionProtocol,
    (stream, connection) => onStream(sessionStream(stream, connection)),
    { maxInboundStreams: sessionsOfConnectionMax, runOnLimitedConnection: true },
  )
  let isOpen = true
  const close = async () => {
    if (!isOpen) return
    isOpen = false
    await swarm.unhandle(sessionProtocol)
  }
  return {
    /**
     * The addresses change as relays come and go. The last one is for peers that look the agent up
     * in the DHT.
     */
    get addresses() {
      return [...node.addresses.map((known) => `/libp2p${known}`), sessionAddress(node)]
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}

function dialError(
  address: string,
  cause: unknown,
  signal: AbortSignal | undefined,
): TransportError {
  const what = `cannot dial ${address}`
  if (signal?.aborted) {
    const message = `${what}: the caller's signal aborted it`
    return new TransportError('TRANSPORT_ABORTED', message, { cause, kind: 'recoverable' })
  }
  const isRefused = (cause as Error).name === 'UnsupportedProtocolError'
  const code = isRefused ? 'TRANSPORT_REFUSED' : 'TRANSPORT_UNREACHABLE'
  const reason = isRefused ? 'the peer does not accept sessions there' : describeError(cause)
  return new TransportError(code, `${what}: ${reason}`, { cause, kind: 'recoverable' })
}

function foreignAddress(address: string): TransportError {
  const shown = JSON.stringify(address.slice(0, 80))
  const message = `${shown} is not a libp2p address; write /libp2p/p2p/<agent id>, or put a multiaddr between /libp2p and /p2p`
  return new TransportError('TRANSPORT_ADDRESS', message, { kind: 'usage' })
}
