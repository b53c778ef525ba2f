// Our own side of the comparison: a session over TCP, a Unix socket, shared memory or QUIC, opened as any agent
// opens it, with everything at its default. `XKhfs` dials with the responder's static key, `XXhfs` without.

import { systemClock, systemRandom } from '@myelin/base/system'
import { type AgentId, AgentKeys, createPeerRecord, MemoryKey } from '@myelin/identity'
import {
  acceptSession,
  dialSession,
  Resumptions,
  type Session,
  type SessionEnvironment,
  type SessionHandlers,
  type SessionStream,
  sessionEnvironment,
  signBinding,
} from '@myelin/session'
import {
  type ByteStream,
  ipc,
  ipcAddress,
  memory,
  quic,
  type StreamTransport,
  shm,
  shmAddress,
  tcp,
} from '@myelin/transport'
import { ignore, type Kind, type Link } from './link.ts'
import { farHost } from './place.ts'
import { temporaryPath } from './temporary.ts'

export interface MyelinVariant {
  /** `memory` is for both ends in one process. */
  readonly over?: 'tcp' | 'ipc' | 'shm' | 'quic' | 'memory' | Way
  /** One stream of the session in place of messages: `receive` gets chunks. */
  readonly isStream?: boolean
  /** Every session but the first begins with a ticket of the one before. */
  readonly isResuming?: boolean
  /** Without encryption in shared memory. */
  readonly isPlain?: boolean
  /** Both sides prove an ML-DSA key. */
  readonly postQuantum?: 'ml-dsa-65' | 'ml-dsa-87'
}

/** A transport, and the address that it listens on. */
export interface Way {
  readonly transport: Pick<StreamTransport, 'listen' | 'dial'>
  readonly door: string
}

const transports = { tcp, ipc, shm, quic, memory }
let doorsInMemory = 0
/** Where to listen. */
const doors = {
  tcp: () => `/ip4/${farHost}/tcp/0`,
  ipc: () => ipcAddress(temporaryPath()),
  shm: () => shmAddress(temporaryPath()),
  quic: () => `/ip4/${farHost}/udp/0/quic-v1`,
  memory: () => {
    doorsInMemory += 1
    return `/memory/bench-${doorsInMemory}`
  },
}

export function myelin(
  pattern: 'XKhfs' | 'XXhfs',
  {
    over = 'tcp',
    isStream = false,
    isResuming = false,
    isPlain = false,
    postQuantum,
  }: MyelinVariant = {},
): Kind {
  // Two agents: with both ends in one process, what one remembers of handshakes is not the other's.
  const environment = () => environmentOf({ isResuming, isPlain })
  let [accepting, dialling] = [environment(), environment()]
  const { agent: door, staticKey: doorKey } = accepting.keys
  const transport = typeof over === 'object' ? over.transport : transports[over]()
  // Each time another one: an address in memory has one listener.
  const place = () => (typeof over === 'object' ? over.door : doors[over]())
  return {
    name: isResuming ? 'myelin, resumed' : 'myelin',
    listen: async (onLink) => {
      if (postQuantum !== undefined && accepting.postQuantum === undefined) {
        accepting = await withBinding(accepting, postQuantum)
        dialling = await withBinding(dialling, postQuantum)
      }
      const { addresses } = await transport.listen(place(), (stream) => {
        const link = new SessionLink(stream)
        const opened = (session: Session) => {
          link.session = session
          onLink(link)
        }
        // Some dialers hang up during the handshake when a run is aborted.
        acceptSession(stream, accepting, { handlers: handlersOf(link, opened) }).catch(ignore)
      })
      const [address = ''] = addresses
      const staticKey = Buffer.from(doorKey.publicKey).toString('hex')
      return { address, agent: door, staticKey }
    },
    dial: async ({ address, agent, staticKey }) => {
      const stream = await transport.dial(String(address))
      const link = new SessionLink(stream)
      link.session = await dialSession(stream, dialling, {
        handlers: handlersOf(link, ignore),
        expected: agent as AgentId,
        ...(pattern === 'XKhfs' && { staticKey: Buffer.from(String(staticKey), 'hex') }),
      })
      return isStream ? new StreamLink(link) : link
    },
  }
}

function environmentOf({
  isResuming,
  isPlain,
}: Pick<MyelinVariant, 'isResuming' | 'isPlain'>): SessionEnvironment {
  const keys = AgentKeys.generate(systemRandom)
  const record = createPeerRecord(keys, {
    sequence: 1,
    nowMs: systemClock.wallMs(),
    staticKey: keys.staticKey.publicKey,
  })
  return sessionEnvironment({
    clock: systemClock,
    random: systemRandom,
    keys,
    record: () => record,
    authorize: () => ({ isAdmitted: true, roles: [] }),
    isMemoryPlain: isPlain,
    ...(isResuming && { resumptions: new Resumptions({ clock: systemClock }) }),
  })
}

async function withBinding(
  environment: SessionEnvironment,
  algorithm: 'ml-dsa-65' | 'ml-dsa-87',
): Promise<SessionEnvironment> {
  using key = MemoryKey.generate(algorithm)
  const now = { random: systemRandom, nowMs: systemClock.wallMs() }
  const binding = await signBinding(environment.keys as AgentKeys, key, now)
  return { ...environment, postQuantum: () => binding }
}

export class SessionLink implements Link {
  receive: (payload: Uint8Array) => void = ignore
  session!: Session
  readonly #stream: ByteStream
  #onDrain: () => void = ignore

  constructor(stream: ByteStream) {
    this.#stream = stream
  }

  send(payload: Uint8Array): boolean {
    return this.session.post('data', payload)
  }

  sendUrgent(payload: Uint8Array): void {
    this.session.post('data', payload, { priority: 'critical' })
  }

  drained(): Promise<void> {
    return new Promise((resolve) => {
      this.#onDrain = resolve
    })
  }

  /** The session's `drain` handler. */
  roomAgain(): void {
    this.#onDrain()
  }

  destroy(): void {
    this.#stream.destroy()
  }
}

/** What is sent goes into one stream; what comes, comes through the session's handlers. */
export class StreamLink implements Link {
  readonly #link: SessionLink
  readonly #stream: SessionStream

  constructor(link: SessionLink) {
    this.#link = link
    this.#stream = link.session.openStream('bulk')
  }

  get receive(): (payload: Uint8Array) => void {
    return this.#link.receive
  }

  set receive(take: (payload: Uint8Array) => void) {
    this.#link.receive = take
  }

  sendUrgent(payload: Uint8Array): void {
    this.#link.sendUrgent(payload)
  }

  send(payload: Uint8Array): boolean {
    return this.#stream.write(payload)
  }

  drained(): Promise<void> {
    return this.#stream.drained()
  }

  destroy(): void {
    this.#link.destroy()
  }
}

/** Streams end with their session when a run is over. */
async function readInto(link: SessionLink, stream: SessionStream): Promise<void> {
  for await (const chunk of stream) link.receive(chunk)
}

function handlersOf(link: SessionLink, opened: (session: Session) => void): SessionHandlers {
  return {
    opened,
    message: (message) => {
      link.receive(message.payload)
      message.release()
    },
    stream: (stream) => void readInto(link, stream).catch(ignore),
    drain: () => link.roomAgain(),
    closed: ignore,
  }
}
