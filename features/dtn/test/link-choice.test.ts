// Which link a bundle takes if there are several, and what a narrow one is spared.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VirtualClock, verifies } from '@myelin/testkit'
import { type BundleLink, decodeBundle, type LinkOutcome, payloadOf } from '../src/index.ts'
import { nodeOn, note } from './contacts.ts'

const narrow = { wholeBytesMax: 1000, summaryBundlesMax: 2 }

function scene() {
  const clock = new VirtualClock()
  const node = nodeOn(clock, 'a')
  const sent: string[] = []
  const noticeBytes = new Map<string, number>()
  const attach = (
    name: string,
    to: string,
    link: Partial<BundleLink>,
    answer?: Promise<LinkOutcome>,
  ) =>
    node.attach({
      neighbour: `dtn://${to}/`,
      bundleBytesMax: 100_000,
      async send(bytes) {
        const bundle = decodeBundle(bytes)
        assert.ok(bundle.ok)
        const { length } = payloadOf(bundle.value).data
        if (bundle.value.primary.destination.endsWith('notice')) noticeBytes.set(name, length)
        else sent.push(`${name} ${length}`)
        return await (answer ?? 'taken')
      },
      ...link,
    })
  const send = async (length: number) => {
    await node.send(note('x'.repeat(length), 'dtn://b/box'))
    await clock.advance(3000)
  }
  return { clock, sent, noticeBytes, attach, send }
}

test('a bundle takes the cheapest link to its destination that carries its size', async () => {
  verifies('R257')
  const { clock, sent, attach, send } = scene()
  attach('wire', 'b', { score: () => 2 })
  attach('radio', 'b', { score: () => 1, narrow })
  attach('detour', 'c', { narrow })
  await clock.advance(3000)
  await send(10)
  await send(2000)
  assert.deepEqual(sent, ['radio 10', 'wire 2000'])
})

test('a narrow link takes one bundle at a time, and leaves the rest when it ends', async () => {
  const { clock, sent, attach, send } = scene()
  const { promise, reject } = Promise.withResolvers<LinkOutcome>()
  attach('wire', 'b', { score: () => 2 })
  const radio = attach('radio', 'b', { score: () => 1, narrow }, promise)
  await send(1)
  await send(2)
  assert.deepEqual(sent, ['radio 1'])
  radio[Symbol.dispose]()
  reject(new Error('out of range'))
  await clock.advance(0)
  assert.deepEqual(sent, ['radio 1', 'wire 2', 'wire 1'])
})

test('the notice on a narrow link names few bundles', async () => {
  const { noticeBytes, attach, send } = scene()
  for (let count = 0; count < 12; count += 1) await send(1)
  attach('wire', 'c', {})
  attach('radio', 'd', { narrow })
  // A bundle has a mark of 8 bytes, and the length of the longer list needs one more.
  assert.equal((noticeBytes.get('wire') ?? 0) - (noticeBytes.get('radio') ?? 0), 10 * 8 + 1)
})
