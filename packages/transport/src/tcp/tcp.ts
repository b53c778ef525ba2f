// TCP with node:net. It does not encrypt; the session does.

import type { Socket } from 'node:net'
import { silentLogger } from '@myelin/base'
import { is, type OptionRules, optionCheck } from '@myelin/base/options'
import { tcpEndpoint } from '../address.ts'
import { optionError } from '../errors.ts'
import type { ByteStream, DialOptions, Listener, StreamTransport } from '../ports.ts'
import { type ListenerOptions, listenerBounds } from './net-listener.ts'
import { NetStream } from './net-stream.ts'
import { type Route, type TcpDialOptions, tcpDialler } from './tcp-dial.ts'
import { endpointOf, endsOf, listenTcp, type TcpListen } from './tcp-socket.ts'

/** Options of the transport `tcp`. */
export interface TcpOptions extends ListenerOptions, TcpDialOptions {
  /**
   * Lets listeners in several threads or processes share one port. The system distributes the
   * connections (SO_REUSEPORT).
   */
  readonly reusePort?: boolean
}

const checkOptions = optionCheck(optionError)

const tcpRules: OptionRules<TcpOptions> = {
  backlog: is.number,
  lookup: is.callback,
  proxy: is.object,
  dialTimeoutMs: is.number,
  reusePort: is.flag,
  connectionsMax: is.number,
  logger: is.object,
  admits: is.callback,
  balancers: is.list,
}

/**
 * Makes a transport for TCP. It dials and listens on /ip4|ip6/…/tcp/…, and also dials
 * /dns|dns4|dns6/…/tcp/….
 */
export function tcp(options: TcpOptions = {}): StreamTransport {
  checkOptions('tcp', options, tcpRules)
  const dialTcp = tcpDialler(options ?? {})
  const bounds = listenerBounds(options)
  const { logger = silentLogger, reusePort = false } = options
  return {
    kind: 'stream',
    name: 'tcp',
    handles: (address) => tcpEndpoint(address).ok,
    dial: async (address, { signal }: DialOptions = {}) => {
      const endpoint = endpointOf(address, tcpEndpoint)
      return dialTcp({ address, endpoint, signal, open: NetStream.connect, wrap: tcpStream })
    },
    listen: async (address, onStream): Promise<Listener> => {
      const endpoint = endpointOf(address, tcpEndpoint)
      const onSocket = (socket: Socket) => onStream(tcpStream(socket, { raw: socket }))
      return listenTcp({ address, endpoint, bounds, logger, reusePort, onSocket })
    },
  }
}

/** What a transport that reads the sockets itself asks of a listener. */
export type SocketListen = Pick<TcpListen, 'address' | 'endpoint' | 'suffix' | 'onSocket'>

/** Returns a function that listens on TCP. Limits and lists of addresses apply as in the transport `tcp`. */
export function tcpListener(options: ListenerOptions): (listen: SocketListen) => Promise<Listener> {
  const { logger = silentLogger } = options
  return (listen) => listenTcp({ ...listen, bounds: listenerBounds(options), logger })
}

function tcpStream(socket: Socket, { raw, target }: Route): ByteStream {
  const ends = endsOf(socket, '', target)
  return new NetStream(socket, { transport: 'tcp', canReset: true, beneath: raw, ...ends })
}
