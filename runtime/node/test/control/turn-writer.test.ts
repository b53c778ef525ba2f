import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { TurnWriter } from '../../../daemon/src/control/turn-writer.ts'

function recorded() {
  const calls: string[] = []
  const writer = new TurnWriter({
    write: (bytes) => calls.push(`${bytes}`) > 0,
    cork: () => void calls.push('cork'),
    uncork: () => void calls.push('uncork'),
  })
  return { calls, writer }
}

test('what is written between the awaits of one turn leaves together', async () => {
  const { calls, writer } = recorded()
  await nextTurn()
  for (const byte of [1, 2, 3]) await writer.write(Uint8Array.of(byte))
  await nextTurn()
  assert.deepEqual(calls, ['cork', '1', '2', '3', 'uncork'])
})

test('a flush sends at once, and the stream is uncorked only once', async () => {
  const { calls, writer } = recorded()
  writer.write(Uint8Array.of(1))
  writer.flush()
  assert.deepEqual(calls, ['cork', '1', 'uncork'])
  await nextTurn()
  assert.equal(calls.length, 3)
})
