// Streams between two agents: `pipeline`, web streams, and what each side learns of the other's failure.

import assert from 'node:assert/strict'
import { Duplex, PassThrough, Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { after, test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { createGunzip, createGzip } from 'node:zlib'
import { Refusal, type SessionStream } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { openPair } from './request-world.ts'

const pair = await openPair()
after(() => pair[Symbol.asyncDispose]())

const large = new Uint8Array(4_000_000)
let types = 0

function open(handler?: (stream: SessionStream) => unknown): Promise<SessionStream> {
  types += 1
  if (handler !== undefined) pair.worker.handleStream(`type-${types}`, handler)
  return pair.caller.stream('worker', `type-${types}`)
}

async function ends(): Promise<[near: SessionStream, far: SessionStream]> {
  const far = Promise.withResolvers<SessionStream>()
  return [await open(far.resolve), await far.promise]
}

test('a pipeline into a stream ends when the handler has returned, also without finish', async () => {
  let got = ''
  await using stream = await open(async (stream) => {
    got = await pipeline(stream, createGunzip(), text)
  })
  await pipeline(Readable.from(['grü', 'ße']), createGzip(), stream.writable)
  assert.equal(got, 'grüße')
})

test('a stream is a pair of web streams', async () => {
  const echo = (stream: SessionStream) => stream.readable.pipeTo(stream.writable)
  assert.equal(await text(new Blob(['there']).stream().pipeThrough(await open(echo))), 'there')
  assert.equal(
    await pipeline(Readable.from('back'), Duplex.fromWeb(await open(echo)), text),
    'back',
  )
})

test('a handler that has returned can still answer', async () => {
  const [near, far] = await ends()
  await pipeline(Readable.from('question'), near.writable)
  far.write(`${await text(far)}?`)
  far.finish()
  assert.equal(await text(near), 'question?')
})

const failures = {
  FABRIC_NO_HANDLER: undefined,
  FABRIC_HANDLER_REFUSED: () => Promise.reject(new Refusal('no')),
  FABRIC_HANDLER_FAILED: () => Promise.reject(new Error('secret')),
}

for (const [code, handler] of Object.entries(failures))
  test(`a writer learns of ${code}, however much it writes`, async () => {
    const reason = new RegExp(code)
    for (const chunk of ['', 'little', large]) {
      await assert.rejects(pipeline(Readable.from([chunk]), (await open(handler)).writable), reason)
      await assert.rejects(async () => {
        const stream = await open(handler)
        stream.write(chunk)
        stream.finish()
        await stream.closed()
      }, reason)
    }
    await assert.rejects(async () => {
      await using stream = await open(handler)
      stream.write(large)
      stream.finish()
    }, reason)
  })

test('a writer learns that a reader has left before the end', async () => {
  const [near, far] = await ends()
  near.write(large)
  near.finish()
  far.finish()
  far.stop()
  await assert.rejects(near.closed(), { code: 'SESSION_STREAM_STATE' })
})

test('every read of an abandoned stream fails', async () => {
  const [near, far] = await ends()
  near.write('half')
  await near[Symbol.asyncDispose]()
  await assert.rejects(text(far), { code: 'SESSION_STREAM_RESET' })
  await assert.rejects(text(far.readable), { code: 'SESSION_STREAM_RESET' })
})

test('an abort does not wait for a peer that does not read', async () => {
  const [near, far] = await ends()
  const writer = near.writable.getWriter()
  const writing = writer.write(large)
  await eventually(() => near.queuedBytes > 0)
  await Promise.all([writer.abort(), writing])
  await assert.rejects(text(far), { code: 'SESSION_STREAM_RESET' })
})

test('a pipeline from a stream that this side stops does not end cleanly', async () => {
  const [, far] = await ends()
  const piping = pipeline(far, new PassThrough())
  far.stop()
  await assert.rejects(piping, { code: 'SESSION_STREAM_STATE' })
})

test('a wait for the handler that this side gives up is no success', async () => {
  const done = Promise.withResolvers<void>()
  const stream = await open(() => done.promise)
  stream.finish()
  const waiting = stream.delivered()
  stream.stop()
  await assert.rejects(waiting, { code: 'SESSION_STREAM_STATE' }).finally(done.resolve)
})

test('what is neither bytes nor text is refused', async () => {
  const [near, far] = await ends()
  for (const value of [7, null, undefined, [1], { length: 1 }, '\ud83d'])
    assert.throws(() => near.write(value as never), { code: 'SESSION_OPTION' })
  await assert.rejects(near.writable.getWriter().write({} as never), { code: 'SESSION_OPTION' })
  await assert.rejects(text(far), { code: 'SESSION_STREAM_RESET' })
})

/** A handler that never calls `finish`. */
function disposing(use: (stream: SessionStream) => unknown, afterwards = () => {}) {
  return async (given: SessionStream) => {
    {
      await using stream = given
      await use(stream)
    }
    await nextTurn()
    afterwards()
  }
}

async function upload(handler: (stream: SessionStream) => unknown): Promise<void> {
  const stream = await open(handler)
  stream.write(new Uint8Array(50_000))
  stream.finish()
  await stream.closed()
}

test('an upload that its handler reads and disposes of ends as the handler does', async () => {
  const failed = { code: 'SESSION_STREAM_RESET', remoteCode: 7 }
  const refuse = () => {
    throw new Refusal('the disk is full')
  }
  await upload(disposing(text))
  await assert.rejects(upload(disposing(text, refuse)), failed)
})

test('a handler that disposes of an upload without reading it does not confirm it', async () => {
  await assert.rejects(upload(disposing(() => {})), { code: 'SESSION_STREAM_RESET' })
})

test('a disposal that interrupts a handler aborts its stream', async () => {
  const waits: ((stream: SessionStream) => unknown)[] = [text, (stream) => stream.closed()]
  for (const wait of waits)
    for (const isBefore of [true, false]) {
      const stream = await open(async (stream) => {
        stream.write('half')
        if (isBefore) await stream[Symbol.asyncDispose]()
        else setImmediate(() => stream[Symbol.asyncDispose]())
        await wait(stream)
      })
      await assert.rejects(text(stream), { code: 'SESSION_STREAM_RESET' })
    }
})

test('the disposal of a download confirms it only if it was read to its end', async () => {
  const download = async (read: (stream: SessionStream) => unknown) => {
    const [near, far] = await ends()
    far.write('all')
    far.finish()
    await disposing(read)(near)
    await far.closed()
  }
  await download(text)
  await assert.rejects(
    download(() => nextTurn()),
    { code: 'SESSION_STREAM_RESET' },
  )
})

test('a handler that catches the error of its block does not pass a part for the whole', async () => {
  for (const rows of [[], ['row']]) {
    const stream = await open(async (given) => {
      const failing = disposing((stream) => {
        for (const row of rows) stream.write(row)
        throw new Error('the database has gone')
      })
      await failing(given).catch(() => {})
    })
    stream.finish()
    await assert.rejects(text(stream), { code: 'SESSION_STREAM_RESET' })
  }
})

test('a handler that waits for the reader of its disposed stream does not hang it', async () => {
  const read = Promise.withResolvers<void>()
  const stream = await open(async (given) => {
    await disposing((stream) => stream.write('all'))(given)
    await read.promise
  })
  await assert.rejects(text(stream).finally(read.resolve), { code: 'SESSION_STREAM_RESET' })
})
