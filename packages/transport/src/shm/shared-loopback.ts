// Moves busy connections over the loopback to shared memory, if one user runs both processes. Nothing
// is said about it in the connection, so a peer that cannot do this notices nothing.
//
// Both sides count the bytes. At the same count, the side that has accepted the connection listens for
// a few seconds on a socket file, and the other dials it. The file is named after the two ends of the
// connection, so they do not meet if a proxy lies between them. Its folder is open only to the user,
// which is the proof of the same user and machine. moving-stream.ts does the move.

import { createHash } from 'node:crypto'
import { lstat, mkdir, readlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { describeError, type Logger, silentLogger } from '@myelin/base'
import { shmAddress } from '../address.ts'
import { moveAfterBytesDefault, moveOfferMs, movePausesMs, movesMax } from '../limits.ts'
import type { ByteStream, StreamTransport } from '../ports.ts'
import { MovingStream, type MovingStreamParts } from './moving-stream.ts'
import { shm, shmTransport } from './shm.ts'

/** Options of `withSharedMemory`. */
export interface SharedMemoryOptions {
  /** Bytes in both directions after which a connection moves. Both sides need the same value. */
  readonly afterBytes?: number
  /** Where the two sides meet. The default is `myelin-shm-UID` in the folder for temporary files. */
  readonly folder?: string
  readonly logger?: Logger
}

const loopback = /^\/(?:ip4\/127\.[\d.]+|ip6\/::1)\/tcp\/\d+$/
const memory = () => shmTransport({}, { isThrifty: true })

/**
 * Wraps the transport `tcp`. A connection between two processes of one user continues in shared
 * memory when it has carried 32 MiB. It keeps its name and addresses, and
 * stays where it is if anything is in the way.
 */
export function withSharedMemory(
  transport: StreamTransport,
  options: SharedMemoryOptions = {},
): StreamTransport {
  if (process.platform !== 'linux') return transport
  const meetings = new Meetings(options)
  const { afterBytes = moveAfterBytesDefault } = options
  const dialled: MovingStreamParts = { afterBytes, busy: (stream) => meetings.begin(stream, false) }
  const accepted: MovingStreamParts = { afterBytes, busy: (stream) => meetings.begin(stream, true) }
  const wrap = (stream: ByteStream, parts: MovingStreamParts) =>
    stream.transport === 'tcp' && loopback.test(stream.remoteAddress)
      ? new MovingStream(stream, parts)
      : stream
  return {
    kind: 'stream',
    name: transport.name,
    handles: (address) => transport.handles(address),
    dial: async (address, use) => wrap(await transport.dial(address, use), dialled),
    listen: (address, onStream) =>
      transport.listen(address, (stream) => onStream(wrap(stream, accepted))),
  }
}

class Meetings {
  readonly #options: SharedMemoryOptions
  /** Streams that are moving or have moved. Each takes two rings of memory. */
  readonly #streams = new Set<MovingStream>()

  constructor(options: SharedMemoryOptions) {
    this.#options = options
  }

  begin(stream: MovingStream, isLeading: boolean): void {
    const { logger = silentLogger } = this.#options
    const about = { address: stream.remoteAddress }
    this.#meet(stream, isLeading).then(
      () => logger.log('debug', 'shared-memory-taken', about),
      (error) => {
        this.#streams.delete(stream)
        logger.log('debug', 'shared-memory-not-taken', { ...about, reason: describeError(error) })
      },
    )
  }

  async #meet(stream: MovingStream, isLeading: boolean): Promise<void> {
    if (!shm.isAvailable()) throw new Error('this process cannot share memory')
    if (this.#streams.size >= movesMax)
      throw new Error(`${movesMax} connections have moved already`)
    this.#streams.add(stream)
    const closed = stream.whenClosed()
    closed.addEventListener('abort', () => this.#streams.delete(stream))
    const { localAddress, remoteAddress } = stream
    const ends = isLeading ? [localAddress, remoteAddress] : [remoteAddress, localAddress]
    // Network namespaces have ports of their own, but may share the folder.
    const connection = [await readlink('/proc/self/ns/net'), ...ends].join(' ')
    const name = createHash('sha256').update(connection).digest('hex').slice(0, 16)
    const address = shmAddress(join(await ownFolder(this.#options.folder), name))
    await (isLeading ? offer : take)(stream, address, closed)
  }
}

/** Throws if another user could put a socket there. */
async function ownFolder(given: string | undefined): Promise<string> {
  const user = process.geteuid?.()
  const folder = given ?? join(tmpdir(), `myelin-shm-${user}`)
  await mkdir(folder, { mode: 0o700 }).catch(() => {})
  const found = await lstat(folder)
  if (found.isDirectory() && found.uid === user && (found.mode & 0o077) === 0) return folder
  throw new Error(`${folder} is not a folder that only this user can open`)
}

async function offer(stream: MovingStream, address: string, closed: AbortSignal): Promise<void> {
  const taken = new AbortController()
  await using _listener = await memory().listen(address, (second) => {
    stream.moveTo(second, { isLeading: true })
    taken.abort()
  })
  const signal = AbortSignal.any([closed, taken.signal])
  await sleep(moveOfferMs, undefined, { signal }).catch(() => {})
  if (!taken.signal.aborted) throw new Error('the peer has not come')
}

async function take(stream: MovingStream, address: string, signal: AbortSignal): Promise<void> {
  let last: unknown
  for (const pauseMs of movePausesMs) {
    await sleep(pauseMs, undefined, { signal })
    try {
      return stream.moveTo(await memory().dial(address, { signal }), { isLeading: false })
    } catch (error) {
      last = error
    }
  }
  throw last
}
