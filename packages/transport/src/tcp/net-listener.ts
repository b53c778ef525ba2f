// Listens with node:net. Closing the listener leaves its streams open. Node.js itself would wait
// for the last of them before it calls back.

import { createServer, type ListenOptions, type Server, type Socket } from 'node:net'
import type { Logger } from '@myelin/base'
import { checkedPredicate } from '@myelin/base'
import { integerOption } from '../errors.ts'
import {
  backlogDefault,
  backlogMax,
  connectionsDefault,
  connectionsMax,
  keepAliveDelayMs,
} from '../limits.ts'
import type { Listener } from '../ports.ts'
import { SparseLog } from '../sparse-log.ts'
import { transportErrorOf } from '../system-errors.ts'
import { socketOptions } from './net-stream.ts'
import { balancerList } from './proxied-callers.ts'

export interface ListenerOptions {
  /** Connections that wait to be accepted. The system may use a lower limit. */
  readonly backlog?: number
  /** Open streams of one listener. Further connections are closed at once. */
  readonly connectionsMax?: number
  /** Logs dropped connections, and errors that have no caller. */
  readonly logger?: Logger
  /**
   * Whether connections from this multiaddr are allowed. It is called before any byte is read; if
   * it returns false, the connection is reset.
   */
  readonly admits?: ((remoteAddress: string) => boolean) | undefined
  /**
   * Networks of load balancers, such as `192.0.2.0/24`. Connections from there have to begin with a
   * header of the PROXY protocol, version 2, and count as connections of the client in it. TCP
   * only.
   */
  readonly balancers?: readonly string[] | undefined
}

/** Options of listeners that may stand behind a web server. */
export interface WebServerOptions {
  /** Networks of web servers that name their clients in X-Forwarded-For. */
  readonly trustedProxies?: readonly string[] | undefined
  /** The public addresses of the listeners. One that none of them has belongs to a web server. */
  readonly announced?: readonly string[] | undefined
}

export interface ListenerBounds {
  readonly backlog: number
  readonly connectionsMax: number
  readonly admits: ((remoteAddress: string) => boolean) | undefined
  readonly isBalancer: (address: string) => boolean
}

/** Options for TCP: small records are sent at once, and dead peers are noticed. */
export const tcpSocketOptions = {
  ...socketOptions,
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: keepAliveDelayMs,
} as const

/** Checks the options once, when the transport is created. */
export function listenerBounds(options: ListenerOptions): ListenerBounds {
  const { backlog = backlogDefault, connectionsMax: streams = connectionsDefault } = options
  return {
    backlog: integerOption('backlog', backlog, 1, backlogMax),
    connectionsMax: integerOption('connectionsMax', streams, 1, connectionsMax),
    admits: checkedPredicate('admits', options.admits),
    isBalancer: balancerList(options.balancers ?? []),
  }
}

export interface OpenServer {
  readonly what: string
  readonly socketOptions: typeof socketOptions
  readonly listen: ListenOptions
  readonly bounds: ListenerBounds
  readonly logger: Logger
  onSocket(socket: Socket): void
}

export function openServer(options: OpenServer): Promise<Server> {
  const { what, bounds, logger } = options
  return new Promise((resolve, reject) => {
    const server = createServer(options.socketOptions, options.onSocket)
    const onError = (cause: Error) => reject(transportErrorOf(cause, what))
    server.maxConnections = bounds.connectionsMax
    server.once('error', onError)
    server.once('listening', () => {
      server.off('error', onError)
      server.on('error', (error) => {
        logger.log('error', 'transport_listener_error', { what, error: error.message })
      })
      resolve(server)
    })
    const drops = new SparseLog(logger, 'transport_connection_dropped', {
      what,
      connectionsMax: bounds.connectionsMax,
    })
    server.on('drop', () => drops.note())
    // `exclusive`: a worker of node:cluster has its own identity and shares no port with the
    // others.
    const { backlog } = bounds
    server.listen({ ...options.listen, backlog, exclusive: true })
  })
}

/** Makes the Listener of a server. `beforeClose` runs once, before the server closes. */
export function serverListener(
  server: Server,
  addresses: () => readonly string[],
  beforeClose: () => Promise<void> = async () => {},
): Listener {
  let closing: Promise<void> | undefined
  const close = () => {
    closing ??= beforeClose().finally(() => {
      server.close()
    })
    return closing
  }
  return {
    get addresses() {
      return addresses()
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}
