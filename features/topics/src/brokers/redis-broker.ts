// Each retained topic is a stream of Redis, `SPACE:topics:NAME`, with a hash beside it for its extent and
// limits. The id of an entry is its cursor and its time.

import type { RedisLink } from '@myelin/engines/brokers'
import { brokerPageMax, pageBytesMax } from '../limits.ts'
import { type Contents, type Limits, locate, type Position, type Start } from '../log.ts'
import type { Broker, ReadStream, SealedPage } from './broker.ts'

/** Redis gives up a connection that blocks for longer than its answers may take. */
const blockMs = 5000

/** Every script begins with this. ARGV[1] is the key of the stream. */
const prelude = `
local stream, meta = ARGV[1], ARGV[1] .. ':meta'
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local function whole(number) return string.format('%.0f', number) end
local function create(bytesMax, keepMs)
  redis.call('HSET', meta, 'bytesMax', bytesMax, 'keepMs', keepMs)
  if redis.call('HSETNX', meta, 'created', whole(now)) == 1 then
    redis.call('DEL', stream)
    redis.call('HSET', meta, 'last', 0, 'lastMs', whole(now), 'bytes', 0)
  end
end
local function trim()
  local known = redis.call('HMGET', meta, 'bytes', 'bytesMax', 'keepMs')
  local bytes = tonumber(known[1])
  while true do
    local oldest = redis.call('XRANGE', stream, '-', '+', 'COUNT', 1)[1]
    if not oldest then break end
    local isOld = tonumber(string.match(oldest[1], '%-(%d+)')) <= now - known[3]
    if not isOld and bytes <= tonumber(known[2]) then break end
    redis.call('XDEL', stream, oldest[1])
    bytes = redis.call('HINCRBY', meta, 'bytes', -#oldest[2][2])
  end
end`

const retainScript = `${prelude}
create(ARGV[2], ARGV[3])
redis.call('PEXPIRE', stream, ARGV[3])
trim()
return 1`

const deleteScript = `return redis.call('DEL', ARGV[1], ARGV[1] .. ':meta')`

const appendScript = `${prelude}
if redis.call('EXISTS', meta) == 0 then create(ARGV[2], ARGV[3]) end
if redis.call('EXISTS', stream) == 0 then redis.call('HSET', meta, 'bytes', 0) end
local known = redis.call('HMGET', meta, 'last', 'lastMs', 'keepMs')
local cursor, timeMs = known[1] + 1, whole(math.max(now, tonumber(known[2])))
redis.call('XADD', stream, whole(cursor) .. '-' .. timeMs, 'sealed', ARGV[4])
redis.call('HSET', meta, 'last', whole(cursor), 'lastMs', timeMs)
redis.call('HINCRBY', meta, 'bytes', #ARGV[4])
redis.call('PEXPIRE', stream, known[3])
trim()
return cursor`

/** ARGV[2] is a cursor, or `now`. Returns the extent, the id of that entry, and those behind it. */
const readScript = `${prelude}
local known = redis.call('HMGET', meta, 'created', 'last')
if not known[1] then return false end
trim()
local after = ARGV[2] == 'now' and known[2] or ARGV[2]
local oldest = redis.call('XRANGE', stream, '-', '+', 'COUNT', 1)[1]
local anchor = redis.call('XRANGE', stream, after, after, 'COUNT', 1)[1]
local entries, bytes, from = {}, 0, whole(after + 1)
while #entries < ${brokerPageMax} and bytes < ${pageBytesMax} do
  local entry = redis.call('XRANGE', stream, from, '+', 'COUNT', 1)[1]
  if not entry then break end
  entries[#entries + 1] = { entry[1], entry[2][2] }
  bytes, from = bytes + #entry[2][2], '(' .. entry[1]
end
return { known[1], known[2], oldest and oldest[1] or '', anchor and anchor[1] or '', entries }`

/** Returns the id of the oldest entry, the last cursor and the size. */
const contentsScript = `${prelude}
if redis.call('EXISTS', meta) == 0 then return false end
trim()
local known = redis.call('HMGET', meta, 'last', 'bytes')
local oldest = redis.call('XRANGE', stream, '-', '+', 'COUNT', 1)[1]
return { oldest and oldest[1] or '', known[1], oldest and known[2] or '0' }`

type Read = [Buffer, Buffer, Buffer, Buffer, readonly [id: Buffer, sealed: Buffer][]] | null

export class RedisBroker implements Broker {
  readonly title: string
  readonly #link: RedisLink
  readonly #prefix: string

  constructor(link: RedisLink, space: string) {
    this.title = link.title
    this.#link = link
    this.#prefix = `${link.keyPrefix(space)}:topics:`
  }

  get warnings(): Broker['warnings'] {
    return this.#link.warnings
  }

  async retain(stream: string, { bytesMax, keepMs }: Limits): Promise<void> {
    await this.#run(retainScript, stream, `${bytesMax}`, `${keepMs}`)
  }

  append(stream: string, { bytesMax, keepMs }: Limits, sealed: Uint8Array): Promise<number> {
    const bytes = Buffer.from(sealed.buffer, sealed.byteOffset, sealed.length)
    return this.#run(appendScript, stream, `${bytesMax}`, `${keepMs}`, bytes)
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
    const read = await this.#run<Read>(readScript, stream, `${asked}`)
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

  /** Readers get only what the replicas have too. */
  #run<Answer>(script: string, stream: string, ...words: (string | Buffer)[]): Promise<Answer> {
    const all = [this.#prefix + stream, ...words]
    return this.#link.confirmed(() => this.#link.evaluate<Answer>(script, all))
  }
}

function positionOf(id: Buffer): Position | undefined {
  const [cursor, timeMs] = id.toString().split('-').map(Number)
  return timeMs === undefined ? undefined : { cursor: cursor as number, timeMs }
}
