// The frames of docs/reference/shares.md#the-protocol.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { mib } from '@myelin/base'
import { checks } from '@myelin/wire'
import { readLine } from '../src/protocol.ts'
import { StreamLink } from '../src/stream-link.ts'
import { linkPair, streamPair } from './memory-links.ts'

const slow = { tags: ['slow'] }
const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex')
const waits = (work: Promise<unknown>) => Promise.race([work.then(() => false), turn(true)])

function open() {
  const [own, peer] = streamPair()
  return { link: new StreamLink(own), peer }
}

for (const [what, frames, text] of [
  ['data between acknowledgements', '00000001 61 ffffffff 00000002 6263 00000000 ffffffff', 'abc'],
  ['a stream that ends without a zero', '00000001 61'],
  ['a cut head', '00000001 61 0000'],
  ['cut data', '7fffffff 61'],
  ['data after the end', '00000000 00000001 61'],
  ['a second end', '00000000 00000000'],
] as const)
  test(`a link ${text ? 'reads' : 'breaks at'} ${what}, byte by byte`, slow, async () => {
    const { link, peer } = open()
    for (const byte of hex(frames)) peer.write(Uint8Array.of(byte))
    peer.finish()
    await turn()
    assert.equal(await link.reader.line(9).then(String, ({ code }) => code), text ?? 'SHARE_BROKEN')
  })

test('an empty write is no end, and the end is sent once', slow, async () => {
  const { link, peer } = open()
  for (const text of ['', 'ä']) await link.write(text)
  link.finish()
  await assert.rejects(link.write('a'), { code: 'SHARE_BROKEN' })
  link.close()
  assert.deepEqual(Buffer.concat(await Array.fromAsync(peer)), hex('00000002 c3a4 00000000'))
})

test('a writer waits exactly while more than 2 MiB are unacknowledged', slow, async () => {
  const { link, peer } = open()
  assert.equal(await waits(link.write(Buffer.alloc(2 * mib + 1))), false)
  const held = link.write('a')
  assert.equal(await waits(held), true)
  peer.write(hex('ffffffff'))
  assert.equal(await waits(held), false)
  const last = link.write('b')
  peer.reset()
  await assert.rejects(last, /reset/)
})

test('the end of a direction follows what waits for the window', slow, async () => {
  const { link, peer } = open()
  const { reader } = new StreamLink(peer)
  const writing = link.write(Buffer.alloc(6 * mib))
  link.finish()
  assert.equal((await reader.line(6 * mib))?.length, 6 * mib)
  await writing
})

test(
  'a peer that ignores the window is read no further, but its reset is noticed',
  slow,
  async () => {
    const { link, peer } = open()
    peer.write(hex('00500000'))
    for (let count = 0; count < 5; count += 1) peer.write(Buffer.alloc(mib))
    peer.write(hex('00000000 00000000'))
    await turn()
    assert.equal(link.signal.aborted, false)
    peer.reset()
    await turn()
    assert.match(link.signal.reason.message, /reset/)
  },
)

test(
  'a line gives only checked fields, and a peer chooses only among the errors of shares',
  slow,
  async () => {
    for (const [line, outcome] of [
      ['{"count":1,"more":2}\n', { count: 1 }],
      ['{"count":1}', 'SHARE_BROKEN'],
      ['{"count":-1}\n', 'SHARE_PROTOCOL'],
      ['null\n', 'SHARE_PROTOCOL'],
      ['{\n', 'SHARE_PROTOCOL'],
      [`${'{"count":1}'.padEnd(32_769)}\n`, 'SHARE_PROTOCOL'],
      ['{"error":{"code":"SHARE_BUSY"}}\n', 'SHARE_BUSY'],
      ['{"error":{"code":"constructor"}}\n', 'SHARE_FAILED'],
      ['{"error":null}\n', 'SHARE_FAILED'],
    ] as const) {
      const [link, peer] = linkPair()
      void peer.write(line)
      peer.finish()
      assert.deepEqual(
        await readLine(link, { count: checks.count }).catch(({ code }) => code),
        outcome,
      )
    }
  },
)
