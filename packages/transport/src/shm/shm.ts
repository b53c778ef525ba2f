// Shared memory between two processes of one user on one Linux machine: /shm/<percent-encoded
// path>. They connect through the socket file at that path, which has mode 0600 as for ipc. The
// memory itself has no name. shm-native.ts creates the memory, shm-handshake.ts sets it up between
// the processes, and shm-ring.ts defines its content. design/decisions/0007-shared-memory.md has the
// reasons.

import { connect, type Socket } from 'node:net'
import { availableParallelism } from 'node:os'
import { type Logger, silentLogger } from '@myelin/base'
import { shmAddress, shmPath } from '../address.ts'
import { addressError, unnamedAddress } from '../address-text.ts'
import { abortedError, integerOption, TransportError } from '../errors.ts'
import { checkUnixPath, shortUnixPath } from '../ipc/unix-client.ts'
import { listenUnix } from '../ipc/unix-server.ts'
import {
  shmConnectionsDefault,
  shmPollUsDefault,
  shmPollUsMax,
  shmRingBytesDefault,
  shmRingBytesMax,
  shmRingBytesMin,
  shmSpinUsDefault,
  shmSpinUsMax,
} from '../limits.ts'
import type { ByteStream, DialOptions, Listener, StreamTransport } from '../ports.ts'
import { canShareMemory, requireSharedMemory } from '../shm-native.ts'
import { transportErrorOf } from '../system-errors.ts'
import { type ListenerOptions, listenerBounds } from '../tcp/net-listener.ts'
import { socketOptions } from '../tcp/net-stream.ts'
import { acceptMemory, isRingSize, offerMemory, type SharedRings } from './shm-handshake.ts'
import { ShmStream } from './shm-stream.ts'

/** Options of the transport `shm`. */
export interface ShmOptions extends ListenerOptions {
  /**
   * Bytes for one direction of an incoming stream. It has to be a power of two; the default is 1
   * MiB.
   */
  readonly ringBytes?: number
  /**
   * How long an awake stream may wait for data without returning to the event loop, in
   * microseconds.
   */
  readonly spinUs?: number
  /**
   * How long a stream without data stays awake at most, in microseconds. It sleeps earlier if
   * waiting was useless before. The default is 0 on a machine with one core, because waiting would
   * keep the peer from working.
   */
  readonly pollUs?: number
}

interface WaitOptions {
  readonly spinUs: number
  readonly pollUs: number
}

/**
 * Makes a transport for /shm/<percent-encoded path>. `shm.isAvailable()` tells whether this process
 * supports it.
 */
export function shm(options: ShmOptions = {}): StreamTransport {
  return shmTransport(options, { isThrifty: false })
}

/** The transport `shm`, with a choice that only this package makes. */
export function shmTransport(
  options: ShmOptions,
  { isThrifty }: { readonly isThrifty: boolean },
): StreamTransport {
  const { connectionsMax = shmConnectionsDefault, logger = silentLogger } = options
  const bounds = listenerBounds({ ...options, connectionsMax })
  const ringBytes = ringBytesOf(options.ringBytes ?? shmRingBytesDefault)
  const waiting = { ...waitOptionsOf(options), isThrifty }
  const { platform } = process
  return {
    kind: 'stream',
    name: 'shm',
    handles: (address) => shmPath(address).ok,
    dial: async (address, { signal }: DialOptions = {}) => {
      const path = pathOf(address)
      const what = `cannot dial ${address}`
      requireSharedMemory()
      checkUnixPath(path, path, platform)
      const names = { localAddress: unnamedAddress, remoteAddress: shmAddress(path) }
      const wrap = (socket: Socket, rings: SharedRings) =>
        new ShmStream({ socket, ...rings, ...names, ...waiting })
      return dialShm({ path: shortUnixPath(path, platform), what, signal, wrap })
    },
    listen: async (address, onStream) => {
      const path = pathOf(address)
      const what = `cannot listen on ${address}`
      requireSharedMemory()
      const names = { localAddress: shmAddress(path), remoteAddress: unnamedAddress }
      const handshakes = new Handshakes({ what, ringBytes, logger }, (socket, rings) =>
        onStream(new ShmStream({ socket, ...rings, ...names, ...waiting })),
      )
      const addresses = [names.localAddress]
      const onSocket = (socket: Socket) => handshakes.admit(socket)
      return handshakes.over(
        await listenUnix({
          path,
          platform,
          mode: 0o600,
          what,
          addresses,
          bounds,
          logger,
          onSocket,
        }),
      )
    },
  }
}

/**
 * Whether this process can share memory. It needs 64-bit Linux, and a Node.js that allows node:ffi.
 */
shm.isAvailable = (): boolean => canShareMemory()

interface HandshakesOptions {
  readonly what: string
  readonly ringBytes: number
  readonly logger: Logger
}

/** Accepted sockets that are in the handshake. They end with the listener. */
class Handshakes {
  readonly #options: HandshakesOptions
  readonly #onRings: (socket: Socket, rings: SharedRings) => void
  readonly #pending = new Set<Socket>()

  constructor(options: HandshakesOptions, onRings: (socket: Socket, rings: SharedRings) => void) {
    this.#options = options
    this.#onRings = onRings
  }

  admit(socket: Socket): void {
    const { what, ringBytes, logger } = this.#options
    const failed = (error: unknown) => {
      this.#pending.delete(socket)
      socket.destroy()
      const { message } = transportErrorOf(error, what)
      logger.log('info', 'transport_handshake_failed', { what, error: message })
    }
    const agreed = (rings: SharedRings) => {
      this.#pending.delete(socket)
      this.#onRings(socket, rings)
    }
    socket.on('error', () => {})
    this.#pending.add(socket)
    try {
      offerMemory(socket, ringBytes, { agreed, failed })
    } catch (error) {
      failed(error)
    }
  }

  over(listener: Listener): Listener {
    const close = () => {
      for (const socket of this.#pending) socket.destroy()
      return listener.close()
    }
    return { addresses: listener.addresses, close, [Symbol.asyncDispose]: close }
  }
}

interface DialShm {
  readonly path: string
  readonly what: string
  readonly signal: AbortSignal | undefined
  wrap(socket: Socket, rings: SharedRings): ByteStream
}

function dialShm({ path, what, signal, wrap }: DialShm): Promise<ByteStream> {
  if (signal?.aborted) return Promise.reject(abortedError(what, signal.reason))
  return new Promise((resolve, reject) => {
    const socket = connect({ ...socketOptions, path })
    const fail = (error: TransportError) => {
      signal?.removeEventListener('abort', onAbort)
      stop()
      socket.destroy()
      reject(error)
    }
    const onAbort = () => fail(abortedError(what, signal?.reason))
    signal?.addEventListener('abort', onAbort, { once: true })
    // The listener stays, because a socket may report several errors, and none may be unhandled.
    socket.on('error', (cause) => fail(transportErrorOf(cause, what)))
    const stop = acceptMemory(socket, {
      failed: fail,
      agreed: (rings) => {
        signal?.removeEventListener('abort', onAbort)
        resolve(wrap(socket, rings))
      },
    })
  })
}

function waitOptionsOf({ spinUs, pollUs }: ShmOptions): WaitOptions {
  const isAlone = availableParallelism() < 2
  return {
    spinUs: integerOption('spinUs', spinUs ?? (isAlone ? 0 : shmSpinUsDefault), 0, shmSpinUsMax),
    pollUs: integerOption('pollUs', pollUs ?? (isAlone ? 0 : shmPollUsDefault), 0, shmPollUsMax),
  }
}

function ringBytesOf(bytes: number): number {
  if (isRingSize(bytes)) return bytes
  const message = `ringBytes is ${bytes}; use a power of two from ${shmRingBytesMin} to ${shmRingBytesMax}`
  throw new TransportError('TRANSPORT_OPTION', message, { kind: 'usage' })
}

function pathOf(address: string): string {
  const path = shmPath(address)
  if (!path.ok) throw addressError(address, path.fault)
  if (path.value.startsWith('/')) return path.value
  throw addressError(address, 'address_path')
}
