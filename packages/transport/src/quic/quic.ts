// QUIC (RFC 9000) over UDP. One connection carries the main stream and any number of lanes, and a
// lost packet only delays its own stream. The protocol itself is in an engine (quic-engine.ts),
// which is chosen when the first stream is dialled or accepted.
//
// TLS is only an outer layer here and authenticates no agent: each transport has a new key of its
// own. The session inside authenticates the agents end to end and is post-quantum. It includes what
// both ends know of the outer layer in its handshake (`channelBinding`), so an attacker that
// terminates QUIC on the way is detected. 0-RTT is left to the session.

import { checkedPredicate, silentLogger } from '@myelin/base'
import { quicEndpoint } from '../address.ts'
import { abortedError, integerOption, optionError } from '../errors.ts'
import { type HandshakeOptions, handshakeBounds } from '../handshake-gate.ts'
import {
  lanesDefault,
  lanesMax as lanesMaxMax,
  quicIdleTimeoutMsDefault,
  quicIdleTimeoutMsMax,
  quicIdleTimeoutMsMin,
  quicKeepAliveMsDefault,
  quicWindowBytesDefault,
  quicWindowBytesMax,
  quicWindowBytesMin,
} from '../limits.ts'
import type { DialOptions, Listener, StreamTransport } from '../ports.ts'
import { type ListenerOptions, listenerBounds } from '../tcp/net-listener.ts'
import { endpointOf, refuseAddress } from '../tcp/tcp-socket.ts'
import { chooseEngine, type QuicEngineName } from './engine-choice.ts'
import { QuicDialler } from './quic-dialler.ts'
import type { EngineSettings, QuicEngine } from './quic-engine.ts'
import { listenQuic } from './quic-listener.ts'

/** Options of the transport `quic`. */
export interface QuicOptions extends Omit<ListenerOptions, 'backlog'>, HandshakeOptions {
  /** Silence after which a connection ends, in ms. The default is 30 s. */
  readonly idleTimeoutMs?: number
  /**
   * How often an idle connection sends a packet to stay open, in ms. The default is 5 s. It has to
   * be below `idleTimeoutMs`.
   */
  readonly keepAliveMs?: number
  /** Lanes that each side may open on a connection. The default is 1,024. */
  readonly lanesMax?: number
  /**
   * Bytes of one stream that may be in flight or unread. A connection may have twice as many. The
   * default is 4 MiB. OpenSSL chooses them itself.
   */
  readonly windowBytes?: number
  /**
   * The implementation of QUIC: `openssl`, `package` for @chainsafe/libp2p-quic, or `auto` for
   * OpenSSL where a version with all security fixes is found, and else the package. The default is
   * `auto`.
   */
  readonly engine?: QuicEngineName
  /** The file of the OpenSSL library to use (libssl), instead of searching for one. */
  readonly opensslFile?: string
  /**
   * Whether a listener ignores clients that do not prove their address with a cookie, which only
   * Myelin with OpenSSL does. Then OpenSSL sees no byte from a false address. The default is false.
   */
  readonly requireCookie?: boolean
}

/** Makes a transport for /ip4|ip6/…/udp/…/quic-v1. */
export function quic(options: QuicOptions = {}): StreamTransport {
  const { engine = 'auto', opensslFile } = options
  return quicOver((settings) => chooseEngine(engine, opensslFile, settings), options)
}

/** Makes a transport over an engine, which is loaded with the first stream. */
export function quicOver(
  loadEngine: (settings: EngineSettings) => Promise<QuicEngine>,
  options: QuicOptions = {},
): StreamTransport {
  const settings = engineSettings(options)
  const { logger = silentLogger, admits } = options
  const bounds = { ...settings, admits: checkedPredicate('admits', admits) }
  let loading: Promise<QuicEngine> | undefined
  const load = () => {
    loading ??= loadEngine(settings)
    // What is missing may be installed by the next attempt.
    loading.catch(() => {
      loading = undefined
    })
    return loading
  }
  const dialler = new QuicDialler(settings)
  return {
    kind: 'stream',
    name: 'quic',
    handles: (address) => quicEndpoint(address).ok,
    dial: async (address, { signal }: DialOptions = {}) => {
      const endpoint = endpointOf(address, quicEndpoint)
      if (endpoint.port === 0)
        throw refuseAddress(address, 'names port 0, which only a listener can use')
      if (signal?.aborted) throw abortedError(`cannot dial ${address}`, signal.reason)
      return dialler.dial(await load(), { address, endpoint, signal })
    },
    listen: async (address, onStream): Promise<Listener> => {
      const endpoint = endpointOf(address, quicEndpoint)
      const engine = await load()
      return listenQuic({ engine, address, endpoint, bounds, logger, onStream })
    },
  }
}

function engineSettings(options: QuicOptions): EngineSettings {
  const { connectionsMax } = listenerBounds(options)
  const { pendingMax: handshakesPendingMax, timeoutMs: handshakeTimeoutMs } =
    handshakeBounds(options)
  const lanesMax = integerOption('lanesMax', options.lanesMax ?? lanesDefault, 1, lanesMaxMax)
  const { idleTimeoutMs = quicIdleTimeoutMsDefault, windowBytes = quicWindowBytesDefault } = options
  const { keepAliveMs = Math.min(quicKeepAliveMsDefault, Math.floor(idleTimeoutMs / 3)) } = options
  integerOption('idleTimeoutMs', idleTimeoutMs, quicIdleTimeoutMsMin, quicIdleTimeoutMsMax)
  integerOption('keepAliveMs', keepAliveMs, 1, quicIdleTimeoutMsMax)
  integerOption('windowBytes', windowBytes, quicWindowBytesMin, quicWindowBytesMax)
  if (keepAliveMs >= idleTimeoutMs)
    throw optionError(
      `keepAliveMs is ${keepAliveMs}; use less than idleTimeoutMs, which is ${idleTimeoutMs}`,
    )
  return {
    connectionsMax,
    handshakesPendingMax,
    handshakeTimeoutMs,
    lanesMax,
    idleTimeoutMs,
    keepAliveMs,
    windowBytes,
    requireCookie: options.requireCookie ?? false,
  }
}
