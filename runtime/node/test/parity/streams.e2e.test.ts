import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { Refusal } from '@myelin/fabric'
import type { SessionStream } from '@myelin/session'
import { bothWays, codeOf, type Scene } from './both-ways.ts'

type Handler = (stream: SessionStream) => unknown
type Open = (handler: Handler | undefined) => Promise<SessionStream>

/** Runs a case with the program as the side that opens the stream, and as the side that handles it. */
function bothSides(title: string, program: (open: Open) => Promise<unknown>, expected: unknown) {
  const opening =
    ({ agent, peer }: Scene): Open =>
    (handler) => {
      if (handler) peer.handleStream('file', handler)
      return agent.stream('peer', 'file')
    }
  const handling =
    ({ agent, peer }: Scene): Open =>
    async (handler) => {
      if (handler) await agent.handleStream('file', handler).ready
      return await peer.stream('office', 'file')
    }
  bothWays(`${title}, opened by the program`, (scene) => program(opening(scene)), expected)
  bothWays(`${title}, handled by the program`, (scene) => program(handling(scene)), expected)
}

async function endOf(call: () => unknown): Promise<unknown> {
  try {
    await call()
    return 'ok'
  } catch (error) {
    return [Object(error).code, Object(error).remoteCode]
  }
}

const textOf = (stream: SessionStream) => new Response(stream.readable).text()
const chunks = Array.from({ length: 200 }, (_, at) => Buffer.alloc(50_001, at))
const digest = createHash('sha256').update(Buffer.concat(chunks)).digest('hex')

bothSides(
  'ten megabytes arrive whole, and the answer returns',
  async (open) => {
    await using stream = await open(async (stream) => {
      const hash = createHash('sha256')
      for await (const chunk of stream) hash.update(chunk)
      stream.write(hash.digest('hex'))
      stream.finish()
    })
    await pipeline(Readable.from(chunks), stream.writable)
    return await textOf(stream)
  },
  digest,
)

const failures = {
  'no handler': [undefined, 2],
  'a handler that throws after it has read all': [
    async (stream: SessionStream) => {
      await textOf(stream)
      throw new Error('the disk is full')
    },
    1,
  ],
  'a handler that refuses': [
    () => {
      throw new Refusal('not today')
    },
    7,
  ],
} as const
for (const [title, [handler, code]] of Object.entries(failures))
  bothSides(
    `${title} fails the sender`,
    async (open) => {
      await using stream = await open(handler)
      return await endOf(() => pipeline(Readable.from(['some text']), stream.writable))
    },
    ['SESSION_STREAM_RESET', code],
  )

bothSides(
  'delivery waits for the handler',
  async (open) => {
    const events: string[] = []
    await using stream = await open(async (stream) => {
      await textOf(stream)
      await sleep(100)
      events.push('saved')
      stream.finish()
    })
    stream.write('text')
    stream.finish()
    await stream.delivered()
    events.push('delivered')
    await textOf(stream)
    await stream.closed()
    return events
  },
  ['saved', 'delivered'],
)

bothSides(
  'an aborted direction is an error for its reader, with its code',
  async (open) => {
    const read = Promise.withResolvers()
    const began = Promise.withResolvers<void>()
    await using stream = await open(async (stream) => {
      began.resolve()
      read.resolve(await endOf(() => textOf(stream)))
    })
    stream.write('half')
    await began.promise
    stream.reset(77)
    return await read.promise
  },
  ['SESSION_STREAM_RESET', 77],
)

bothSides(
  'a writer waits for a slow reader, and fails when that one stops',
  async (open) => {
    const mayStop = Promise.withResolvers<void>()
    await using stream = await open(async (stream) => {
      await mayStop.promise
      stream.stop(78)
    })
    let megabytes = 0
    const writing = endOf(async () => {
      for (; megabytes < 500; megabytes++)
        if (!stream.write(new Uint8Array(1_000_000))) await stream.drained()
    })
    await sleep(700)
    const isHeldBack = megabytes < 40
    mayStop.resolve()
    return [isHeldBack, await writing]
  },
  [true, ['SESSION_STREAM_STATE', 78]],
)

bothWays(
  'a stream fails when its peer leaves, and a wrong one is not opened',
  async ({ agent, peer }) => {
    const began = Promise.withResolvers<void>()
    peer.handleStream('file', () => began.resolve())
    await using stream = await agent.stream('peer', 'file')
    stream.write('half')
    await began.promise
    const reading = codeOf(() => textOf(stream))
    await peer.close({ drainMs: 0 })
    return [
      (await reading).startsWith('SESSION_'),
      await codeOf(() => agent.stream('peer', 'file', { signal: AbortSignal.abort() })),
    ]
  },
  [true, 20],
)

bothWays(
  'the chunks of a stream are plain bytes',
  async ({ agent, peer }) => {
    peer.handleStream('file', (stream) => {
      stream.write(Uint8Array.of(1, 2))
      stream.finish()
    })
    await using stream = await agent.stream('peer', 'file')
    return await Array.fromAsync(stream)
  },
  [Uint8Array.of(1, 2)],
)

for (const [title, code] of [
  ['aborts', 'SESSION_STREAM_RESET'],
  ['leaves', 'SESSION_GOING_AWAY'],
] as const)
  bothWays(
    `a program that has not read its bytes learns that the peer ${title}`,
    async ({ agent, peer }) => {
      const began = Promise.withResolvers<SessionStream>()
      peer.handleStream('file', began.resolve)
      await using stream = await agent.stream('peer', 'file')
      stream.finish()
      const theirs = await began.promise
      theirs.write(new Uint8Array(40_000_000))
      await sleep(700)
      const closed = codeOf(() => stream.closed())
      if (title === 'aborts') theirs.reset(5)
      else await peer.close({ drainMs: 0 })
      return [
        await closed,
        await codeOf(() => stream.delivered()),
        await codeOf(() => textOf(stream)),
      ]
    },
    [code, code, code],
  )
