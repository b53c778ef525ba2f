// A handler that takes messages in runs sees what it would see one by one, whatever the peer sends.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { concatBytes, emptyBytes } from '@myelin/base'
import { messageCreditBytes, messageFlags } from '@myelin/wire'
import { MessageRun } from '../src/messages/message-run.ts'
import { Retention } from '../src/messages/retention.ts'
import { party, until } from './pair.ts'
import { rogueSession } from './rogue.ts'
import { message } from './rogue-frames.ts'

const plain = (...bytes: number[]) => message(0, 1, 0, Uint8Array.from(bytes))

function runOf(frames: Uint8Array[], limits = {}) {
  const released: number[] = []
  const parts = {
    owner: { releaseMessage: (bytes: number) => released.push(bytes) } as never,
    epochMs: 0,
    lifecycle: { isOpen: true },
    receiver: { creditBytes: 10_000, messageBytesMax: 100, ...limits },
    retention: new Retention(0),
  }
  const run = new MessageRun(parts, 'data', concatBytes(...frames), 0)
  const takeAll = (head = emptyBytes) => {
    const taken = []
    for (let bytes = run.nextBytes(head); bytes >= 0; bytes = run.nextBytes(head))
      taken.push([...run.take(head.length, bytes)])
    return taken
  }
  return { run, takeAll, released }
}

const ends = {
  'a request': [message(messageFlags.request, 1, 0, Uint8Array.of(7, 3))],
  'the first part of a message': [message(messageFlags.more, 1, 0, Uint8Array.of(7, 3))],
  'another type': [message(0, 2, 0, Uint8Array.of(7, 3))],
  'another timestamp': [plain(7, 3).fill(9, 8, 12)],
  'another head': [plain(8, 3)],
  'a payload that is shorter than the head': [concatBytes(plain(), Uint8Array.of(7))],
  'half a header': [plain(7, 3).subarray(0, 9)],
  'half a payload': [plain(7, 3).subarray(0, -1)],
  'a message that is too large': [plain(7, 3, 3), { messageBytesMax: 2 }],
  'a message without credit': [plain(7, 3), { creditBytes: 3 * (messageCreditBytes + 2) - 1 }],
} as const

for (const [name, [frame, limits]] of Object.entries(ends))
  test(`a run ends before ${name}`, () => {
    const { run, takeAll } = runOf([plain(7, 1), plain(7, 2), frame], limits)
    assert.deepEqual(takeAll(Uint8Array.of(7)), [[1], [2]])
    assert.deepEqual(
      [run.at, run.costBytes],
      [2 * plain(7, 1).length, 2 * (messageCreditBytes + 2)],
    )
  })

test('a held message keeps its credit until it is released, and the sample has none', () => {
  const { run, takeAll, released } = runOf([plain(1), plain(2, 2)])
  takeAll()
  run.sample.release()
  const held = run.hold()
  assert.deepEqual(
    [[...held.payload], run.heldBytes, released],
    [[2, 2], messageCreditBytes + 2, []],
  )
  held.release()
  assert.deepEqual(released, [run.heldBytes])
})

test('a short run, as before a tick of the clock, does not cost the runs of its whole record', async () => {
  const bob = party()
  let inRuns = 0
  const run = (messages: MessageRun) => {
    for (; messages.nextBytes(emptyBytes) === 1; inRuns += 1) messages.take(0, 1)
  }
  Object.assign(bob.handlers, { run })
  const { send, far } = await rogueSession(party(), bob)
  const later = Array.from({ length: 997 }, () => plain(7).fill(1, 11, 12))
  send(concatBytes(plain(7), plain(7), plain(7), ...later))
  await until(() => inRuns + bob.messages.length === 1_000)
  await far.close()
  assert.ok(inRuns > 950, `${inRuns} were read in runs`)
})
