// Each retained topic is a stream of Redis, `SPACE:topics:NAME`, with a hash beside it for its extent and
// limits. The id of an entry is its cursor and its time.

import type { RedisLink } from '@myelin/engines/brokers'
import { type Contents, type Limits, locate, type Position, type Start } from '../log.ts'
import type { Broker, ReadStream, SealedPage } from './broker.ts'
import {
  appendScript,
  contentsScript,
  deleteScript,
  readScript,
  retainScript,
  trimming,
} from './redis-scripts.ts'

/** Redis gives up a connection that blocks for longer than its answers may take. */
const blockMs = 5000

type Read = [Buffer, Buffer, Buffer, Buffer, readonly [id: Buffer, sealed: Buffer][]] | null

export class RedisBroker implements Broker {
  readonly title: string
  readonly #link: RedisLink
  readonly #prefix: string
  readonly #trims = new Map<string, Promise<void>>()

  constructor(link: RedisLink, space: string) {
    this.title = link.title
    this.#link = link
    this.#prefix = `${link.keyPrefix(space)}:topics:`
  }

  get warnings(): Broker['warnings'] {
    return this.#link.warnings
  }

  async retain(stream: string, { bytesMax, keepMs }: Limits): Promise<void> {
    await this.#run(retainScript, stream, [`${bytesMax}`, `${keepMs}`])
    await this.#trim(stream)
  }

  async append(stream: string, { bytesMax, keepMs }: Limits, sealed: Uint8Array): Promise<number> {
    const bytes = Buffer.from(sealed.buffer, sealed.byteOffset, sealed.length)
    const words = [this.#prefix + stream, `${bytesMax}`, `${keepMs}`, bytes]
    const [cursor, isTrimmed] = await this.#link.confirmed(() =>
      this.#link.evaluateInOrder<[number, number]>(appendScript, words),
    )
    // The publication is stored, and the next call would go on deleting.
    if (!isTrimmed) await this.#trim(stream).catch(() => {})
    return cursor
  }

  async contents(stream: string): Promise<Contents | undefined> {
    const found = await this.#run<[Buffer, Buffer, Buffer] | null>(contentsScript, stream)
    if (found === null) return undefined
    const last = Number(found[1])
    return { first: positionOf(found[0])?.cursor ?? last + 1, last, bytes: Number(found[2]) }
  }

  async delete(stream: string): Promise<void> {
    await this.#run(deleteScript, stream)
  }

  reader(stream: string): ReadStream {
    const blocking = new WeakMap<AbortSignal, ReturnType<RedisLink['reader']>>()
    return async (start, mayWait, signal) => {
      const page = await this.#page(stream, start)
      if (page === undefined || page.items.length > 0 || !mayWait) return page
      const read = blocking.get(signal) ?? this.#link.reader(signal)
      blocking.set(signal, read)
      const behind = `${page.end.cursor + 1}-0`
      await read([
        'XREAD',
        'COUNT',
        '1',
        'BLOCK',
        `${blockMs}`,
        'STREAMS',
        this.#prefix + stream,
        behind,
      ])
      return await this.#page(stream, page.end)
    }
  }

  close(): void {
    this.#link[Symbol.dispose]()
  }

  async #page(stream: string, start: Start): Promise<SealedPage | undefined> {
    const asked = start === 'now' ? start : start === 'oldest' ? 0 : start.cursor
    const read = await this.#run<Read>(readScript, stream, [`${asked}`])
    if (read === null) return undefined
    const [createdMs, last] = [Number(read[0]), Number(read[1])]
    const extent = { createdMs, first: positionOf(read[2])?.cursor ?? last + 1, last }
    const { after, gaps } = locate(start, extent, positionOf(read[3])?.timeMs)
    const entries = read[4].map(([id, sealed]) => ({ ...(positionOf(id) as Position), sealed }))
    // After a reset, these are not the ones that follow.
    const following = gaps[0]?.reason === 'reset' ? [] : entries
    const items: SealedPage['items'][number][] = [...gaps]
    let end = after
    for (const entry of following) {
      const count = entry.cursor - end.cursor - 1
      items.push(...(count > 0 ? [{ reason: 'dropped', count } as const] : []), entry)
      end = { cursor: entry.cursor, timeMs: entry.timeMs }
    }
    return { items, end, hasMore: end.cursor < last && items.length > 0 }
  }

  /** Deletes all that is beyond the limits. Callers share the work, so that other clients get their turns. */
  #trim(stream: string): Promise<void> {
    const trim = async (): Promise<void> => {
      while ((await this.#link.evaluate(contentsScript, [this.#prefix + stream])) === trimming);
    }
    const running = this.#trims.get(stream) ?? trim().finally(() => this.#trims.delete(stream))
    this.#trims.set(stream, running)
    return running
  }

  /** Readers get only what the replicas have too. */
  async #run<Answer>(
    script: string,
    stream: string,
    words: readonly string[] = [],
  ): Promise<Answer> {
    const all = [this.#prefix + stream, ...words]
    const way = script === readScript ? 'download' : 'send'
    for (;;) {
      const answer = await this.#link.confirmed(() => this.#link.evaluate<Answer>(script, all, way))
      if (answer !== trimming) return answer
      await this.#trim(stream)
    }
  }
}

function positionOf(id: Buffer): Position | undefined {
  const [cursor, timeMs] = id.toString().split('-').map(Number)
  return timeMs === undefined ? undefined : { cursor: cursor as number, timeMs }
}
