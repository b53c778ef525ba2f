// Sessions whose connection dies at any byte, and that go on over another one.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { verifies } from '@myelin/testkit'
import * as fc from 'fast-check'
import { moveTimeoutMs, unacknowledgedBytesMax } from '../src/limits.ts'
import { RoamingStream } from '../src/roaming/roaming-stream.ts'
import { SentBytes } from '../src/roaming/sent-bytes.ts'
import { until } from './pair.ts'
import { bytes, codeOf } from './scene.ts'
import { type Path, pathTo, travellers } from './travellers.ts'

test('messages, requests and streams survive connections that die at any byte', async () => {
  verifies('R266')
  const cut = fc.record({ toBob: fc.nat(60_000), toAlice: fc.nat(60_000) })
  const cuts = fc.array(cut, { minLength: 1, maxLength: 3 })
  const survives = async (all: readonly Path['left'][]) => {
    const { alice, bob, near, far, paths, path, leave } = await travellers()
    bob.onMessage = (message) => message.kind === 'request' && message.reply(message.payload)
    const stream = near.openStream('data')
    const sent: Uint8Array[] = []
    for (const left of all) {
      Object.assign(path().left, left)
      const payloads = [10, 70_000, 300, 5_000].map((length) => new Uint8Array(randomBytes(length)))
      for (const payload of payloads) {
        for (const session of [near, far]) session.post('data', payload.slice())
        stream.write(payload.slice())
      }
      sent.push(...payloads)
      const answer = near.request('echo', bytes('open'))
      await until(() => path().left.toBob === 0 && path().left.toAlice === 0)
      leave()
      assert.deepEqual((await answer).payload, bytes('open'))
      assert.equal(await path().accepted, far)
    }
    stream.finish()
    const chunks: Uint8Array[] = []
    for await (const chunk of bob.streams[0] ?? []) chunks.push(chunk)
    assert.ok(Buffer.concat(chunks).equals(Buffer.concat(sent)))
    for (const { messages } of [alice, bob]) {
      const data = () => messages.filter(({ type }) => type === 'data')
      await until(() => data().length >= sent.length)
      assert.ok(Buffer.concat(data().map(({ payload }) => payload)).equals(Buffer.concat(sent)))
    }
    assert.equal(paths.length, all.length + 1)
    await near.close()
    await until(() => bob.environment.movers.size === 0)
  }
  await fc.assert(fc.property(cuts, survives), { numRuns: 15 })
})

test('a request that was recorded or changed moves nothing', async () => {
  const { bob, near, path, leave } = await travellers()
  leave()
  await near.ping()
  const request = Buffer.concat(path().toBob).subarray(0, 10 + 57)
  const [next = ''] = bob.environment.movers.keys()
  const forged = Buffer.from(request)
  forged.write(next, 11, 'hex')
  for (const packet of [request, forged]) {
    const stranger = await pathTo(bob)
    stranger.near.write(packet)
    assert.equal(codeOf(await stranger.accepted), 'SESSION_HANDSHAKE_DECRYPT')
  }
  leave()
  await near.ping()
})

test('a peer that is not admitted at its new address loses its session', async () => {
  const { alice, bob, state, leave } = await travellers()
  state.isRefusing = true
  leave()
  await until(() => alice.ended.length > 0 && bob.ended.length > 0)
  assert.deepEqual(
    [alice.ended[0]?.code, bob.ended[0]?.code],
    ['SESSION_LOST', 'SESSION_NOT_TRUSTED'],
  )
})

test('a move that gets no answer ends the session with the first error', async () => {
  const { clock, alice, near, state, paths, leave } = await travellers()
  state.prepare = ({ left }) => Object.assign(left, { toBob: 0 })
  leave()
  await until(() => paths.length === 2)
  assert.ok(near.isOpen)
  await clock.advance(moveTimeoutMs)
  await until(() => !near.isOpen)
  assert.match(String(alice.ended[0]), /the address is gone/)
})

test('a session with a peer that does not roam ends at once', async () => {
  const { near, paths, leave } = await travellers({ isBobRoaming: false })
  leave()
  await until(() => !near.isOpen)
  assert.equal(paths.length, 1)
})

test('a session moves after it has carried more than it may keep, and after a rest', async (t) => {
  const { mock } = t.mock.method(RoamingStream.prototype, 'acknowledged')
  const { clock, bob, near, far, leave } = await travellers()
  const payload = new Uint8Array(randomBytes(1_000_000))
  bob.onMessage = (message) => message.reply(new Uint8Array())
  for (let sent = 0; sent < unacknowledgedBytesMax; sent += payload.length)
    await near.request('data', payload.slice())
  assert.ok(mock.calls.some(({ arguments: [bytes = 0] }) => bytes > unacknowledgedBytesMax / 2))
  for (let seconds = 0; !near.isResting || !far.isResting; seconds += 1) {
    assert.ok(seconds < 3_600, 'the session does not come to rest')
    await clock.advance(1_000)
  }
  leave()
  await near.request('data', bytes('again'))
})

test('what is acknowledged is forgotten, and so is the oldest if nothing is', () => {
  const sent = new SentBytes()
  for (const text of ['ab', 'cde', 'f']) sent.add(bytes(text))
  sent.forget(3, true)
  assert.deepEqual(
    [1, 2, 6, 7].map((position) => sent.has(position)),
    [false, true, true, false],
  )
  assert.deepEqual(sent.from(3), [bytes('de'), bytes('f')])
  sent.add(new Uint8Array(unacknowledgedBytesMax - 128))
  assert.deepEqual([sent.has(5), sent.has(6)], [false, true])
})

test('a silent connection that revives during a move loses and repeats nothing', async () => {
  const { clock, alice, near, far, state, paths, path } = await travellers()
  const old = path().near
  old.pause()
  const sent = [10, 70_000, 300].map((length) => new Uint8Array(randomBytes(length)))
  for (const payload of sent) far.post('data', payload.slice())
  // The answer to the request is as late as that of a blocked process.
  state.prepare = (next) => next.near.pause()
  const pong = near.ping()
  await clock.advance(40_000)
  assert.equal(paths.length, 2)
  old.resume()
  await until(() => alice.messages.length === sent.length)
  await clock.advance(2000)
  path().near.resume()
  await Promise.all([pong, near.ping()])
  assert.deepEqual(
    alice.messages.map(({ payload }) => payload),
    sent,
  )
})
