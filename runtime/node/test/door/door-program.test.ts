// Streams, credit and answers at the door (spec/sdk-protocol.md). Frames that are sent together arrive
// in one chunk here, which no socket promises.

import assert from 'node:assert/strict'
import { PassThrough } from 'node:stream'
import { type TestContext, test } from 'node:test'
import { kib, mib } from '@myelin/base'
import { DoorClient } from '@myelin/fixtures/agents/door-client'
import { listening } from '@myelin/fixtures/agents/door-world'
import { openDoor } from '@myelin/node'
import { MemoryStream } from '@myelin/transport'
import {
  encodeFrame,
  type FrameParts,
  op,
} from '../../../../packages/door/src/protocol/door-frame.ts'

const slow = { tags: ['slow'] }
const json = (value: unknown) => Buffer.from(JSON.stringify(value))

async function doorScene(t: TestContext) {
  const [host, alice] = [await listening('host'), await listening('alice')]
  const door = openDoor(host)
  t.after(async () => {
    await door[Symbol.asyncDispose]()
    await Promise.all([host, alice].map((agent) => agent.close({ drainMs: 0 })))
  })
  await alice.join(await host.invite({ roles: ['member'] }), { roles: ['member'] })
  const enter = async () => {
    const { client, server } = MemoryStream.pair('/memory/program', '/memory/door', setImmediate)
    const [input, output] = [new PassThrough(), new PassThrough()]
    client.attach({
      data: (chunk) => input.write(chunk),
      end: () => input.end(),
      drain() {},
      closed() {},
    })
    output.on('data', (chunk) => client.write(chunk))
    void door.serve(server)
    const program = new DoorClient(input, output)
    const send = (...frames: FrameParts[]) => program.write(Buffer.concat(frames.map(encodeFrame)))
    const next = async (expected: keyof typeof op) => {
      const frame = await program.next()
      assert.equal(frame?.op, op[expected], `${frame?.payload.subarray(0, 200)}`)
      return frame
    }
    const fault = async () => {
      const frame = await next('fail')
      return { ...frame, ...JSON.parse(`${frame.payload}`) }
    }
    const open = (kind: keyof typeof op, options = {}, more = {}) => {
      send({ op: op[kind], id: 3, type: 'json', options: JSON.stringify(options), ...more })
      return next('answer')
    }
    await next('answer')
    return { program, send, next, fault, open }
  }
  return { host, alice, enter, ...(await enter()) }
}

for (const [number, remoteCode] of [
  [0, 1],
  [1, 1],
  [7, 7],
  [99, 1],
] as const)
  test(
    `a stream that is closed with ${number} before its end gives the peer error ${remoteCode}`,
    slow,
    async (t) => {
      const { host, alice, send, next, open } = await doorScene(t)
      await open('accept')
      const stream = await alice.stream(host.id, 'json')
      const opened = await next('stream')
      assert.deepEqual([opened.id, opened.number, opened.peer], [2 ** 31, 3, alice.id])
      send({ op: op.close, id: opened.id, number })
      await assert.rejects(Array.fromAsync(stream), { remoteCode })
    },
  )

test('what a program has ended arrives although it closes in the same chunk', slow, async (t) => {
  const { alice, send, next, open } = await doorScene(t)
  const read = Promise.withResolvers<Uint8Array[]>()
  alice.handleStream('json', (stream) => Array.fromAsync(stream).then(read.resolve, read.reject))
  await open('stream', {}, { peer: alice.id })
  send(
    { op: op.data, id: 3, payload: json(1) },
    { op: op.end, id: 3 },
    { op: op.close, id: 3 },
    { op: op.confirm, id: 4, number: 3 },
  )
  assert.equal(`${Buffer.concat(await read.promise)}`, '1')
  assert.equal((await next('answer')).id, 4)
})

test(
  'a stream returns credit for whole frames, and is written after the peer has ended',
  slow,
  async (t) => {
    const { host, alice, send, next, open } = await doorScene(t)
    await open('accept')
    const stream = await alice.stream(host.id, 'json')
    stream.finish()
    const [read, { id }] = [Array.fromAsync(stream), await next('stream')]
    await next('end')
    for (let count = 0; count < 3; count += 1) {
      send({ op: op.data, id, payload: Buffer.alloc(mib) })
      assert.equal((await next('credit')).number, mib + 20)
    }
    send({ op: op.end, id })
    assert.equal(Buffer.concat(await read).length, 3 * mib)
  },
)

test('a refused post is named, and the posts around it arrive in order', slow, async (t) => {
  const { alice, send, next, fault } = await doorScene(t)
  const heard: unknown[] = []
  alice.handle('json', ({ payload }) => void heard.push(payload))
  const post = (value: number, type = 'json') => ({
    op: op.message,
    peer: alice.id,
    type,
    payload: json(value),
  })
  send(post(1), post(2), post(0, 'mesh-gossip'), post(3), { ...post(4), op: op.request, id: 9 })
  const { id, peer, type } = await fault()
  assert.deepEqual([id, peer, type], [0, alice.id, 'mesh-gossip'])
  await next('answer')
  assert.deepEqual(heard, [1, 2, 3, 4])
})

test('a program that goes beyond its window is cut off', slow, async (t) => {
  const { alice, program, send, fault } = await doorScene(t)
  alice.handle('json', () => new Promise(() => {}))
  const payload = json('a'.repeat(mib))
  send(
    ...Array.from({ length: 26 }, (_, at) => ({
      op: op.request,
      id: at + 1,
      peer: alice.id,
      type: 'json',
      payload,
    })),
  )
  assert.match((await fault()).message, /more than its window/)
  assert.equal(await program.next(), undefined)
})

test(
  'programs share a type only if all agree, and a refused channel takes no turn',
  slow,
  async (t) => {
    const { host, alice, enter, ...first } = await doorScene(t)
    const second = await enter()
    await first.open('listen', { isShared: true })
    await assert.rejects(second.open('listen'), /FABRIC_HANDLER_EXISTS/)
    await assert.rejects(first.open('listen', { isShared: true }), /is in use/)
    await second.open('listen', { isShared: true })
    for (const [at, { next }] of [first, second, first, second].entries()) {
      await alice.send(host.id, 'json', at)
      assert.equal(`${(await next('message')).payload}`, `${at}`)
    }
  },
)

test('of the failure of a program, the peer reads only a refusal', slow, async (t) => {
  const { host, alice, send, next, open } = await doorScene(t)
  await open('listen')
  const faultOf = (code: string) => json({ code, message: 'my reason' })
  for (const [payload, isRefusal] of [
    [faultOf('FABRIC_HANDLER_REFUSED'), true],
    [faultOf('SESSION_NOT_TRUSTED'), false],
    [Buffer.from('my reason'), false],
    [json(null), false],
  ] as const) {
    const asked = alice.request(host.id, 'json', 0).catch((error) => error)
    send({ op: op.fail, id: (await next('request')).number, payload })
    const { code, message } = await asked
    assert.deepEqual(
      [code, message.includes('my reason')],
      [`FABRIC_HANDLER_${isRefusal ? 'REFUSED' : 'FAILED'}`, isRefusal],
    )
  }
})

for (const [frames, values] of [
  [['end'], []],
  [['answer', 'part'], [0]],
  [
    ['part', 'answer', 'part'],
    [0, 1],
  ],
  [['part', 'end', 'fail'], [0]],
] as const)
  test(`a streamed answer of ${frames.join(', ')} gives [${values}]`, slow, async (t) => {
    const { host, alice, send, next, open } = await doorScene(t)
    await open('listen', { isCancellable: true })
    const read = Array.fromAsync(alice.requestStream(host.id, 'json', 0), ({ payload }) => payload)
    const { number: id } = await next('request')
    send(...frames.map((kind, at) => ({ op: op[kind], id, payload: json(at) })))
    assert.deepEqual(await read, values)
  })

test('a part may follow while one byte of credit is left, and not after that', slow, async (t) => {
  const { host, alice, send, next, fault, open } = await doorScene(t)
  await open('listen', { isCancellable: true })
  const answer = async (bytes: number) => {
    const read = Array.fromAsync(alice.requestStream(host.id, 'json', 0))
    const { number: id } = await next('request')
    send(
      { op: op.part, id, payload: json('a'.repeat(bytes - 22)) },
      { op: op.part, id, payload: json(1) },
      { op: op.end, id },
    )
    return (await read).length
  }
  assert.equal(await answer(64 * kib - 1), 2)
  await assert.rejects(answer(64 * kib))
  assert.match((await fault()).message, /more parts than its credit/)
})

test('a publication waits until the debt of the one before is paid', slow, async (t) => {
  const { host, alice, send, next, open } = await doorScene(t)
  await open('subscribe', { credit: 1 }, { type: 'news' })
  for (const value of [1, 2]) await alice.topics.publish('news', value, { type: 'json' })
  await alice.sessions.ping(host.id)
  const { bytes, options } = await next('message')
  assert.equal(options, '{"type":"json"}')
  send({ op: op.credit, id: 3, number: bytes - 1 }, { op: op.call, id: 4, type: 'status' })
  await next('answer')
  send({ op: op.credit, id: 3, number: 1 })
  assert.equal(`${(await next('message')).payload}`, '2')
})
