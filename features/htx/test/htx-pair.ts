// Two ends of an HTX connection in memory, whose bytes arrive in pieces.

import { X25519KeyPair } from '@myelin/crypto'
import { type HtxConfig, type HtxEnd, type HtxEvents, HtxSession } from '@myelin/htx'
import { SeededRandom } from '@myelin/testkit'

export interface End {
  readonly session: HtxSession
  /** Bytes for each stream. */
  readonly received: Map<number, number>
  /** Everything that it has sent. */
  readonly written: Uint8Array[]
  ended: HtxEnd | undefined
}

export interface PairOptions {
  readonly both?: Partial<HtxConfig>
  readonly server?: Partial<HtxConfig>
  readonly changed?: (chunk: Uint8Array) => Uint8Array
  /** Whether received bytes are used at once. */
  readonly isReading?: boolean
}

/** That of the published vectors. */
export const exporter: Uint8Array = new Uint8Array(32).fill(0x55)

export function connect(options: PairOptions = {}) {
  const { changed = (chunk) => chunk, isReading = true } = options
  const random = new SeededRandom('htx')
  const key = X25519KeyPair.generate(random)
  const queue: (() => void)[] = []
  let nowMs = 0
  const endOf = (role: 'client' | 'server', other: () => End): End => {
    const [received, written] = [new Map<number, number>(), [] as Uint8Array[]]
    const events: HtxEvents = {
      write: (bytes) => {
        written.push(bytes)
        for (const piece of [bytes.slice(0, 7), bytes.slice(7)])
          queue.push(() => other().session.receive(changed(piece)))
      },
      opened: () => {},
      data: (stream, data) => {
        received.set(stream, (received.get(stream) ?? 0) + data.length)
        if (isReading) end.session.consumed(stream, data.length)
      },
      writable: () => {},
      closed: (how) => {
        end.ended = how
      },
    }
    const own = role === 'client' ? { serverKey: key.publicKey } : { key, ...options.server }
    const config = { role, exporter, random, monotonicMs: () => nowMs, ...options.both, ...own }
    const end: End = {
      session: new HtxSession(config, events),
      received,
      written,
      ended: undefined,
    }
    return end
  }
  const client: End = endOf('client', () => server)
  const server: End = endOf('server', () => client)
  const run = () => {
    while (queue.length > 0) for (const next of queue.splice(0)) next()
  }
  client.session.start()
  run()
  const wait = (ms: number) => {
    nowMs += ms
  }
  return { client, server, run, wait }
}
