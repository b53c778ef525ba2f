import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { heldBytesMax, receiveMax } from '../src/limits.ts'
import { MqttInbox } from '../src/mqtt-inbox.ts'

function openInbox(onFull?: () => void) {
  const taken: PromiseWithResolvers<void>[] = []
  const acknowledged: number[] = []
  const inbox = new MqttInbox(() => {
    const taking = Promise.withResolvers<void>()
    taken.push(taking)
    return taking.promise
  }, onFull)
  const connect = (isResumed: boolean) => inbox.begin(isResumed, (one) => acknowledged.push(one))
  const receive = (messageId: number, dup = false, payload = Buffer.from('x'), readOn = () => {}) =>
    inbox.receive(
      { cmd: 'publish', qos: 1, retain: false, topic: 't', messageId, dup, payload },
      readOn,
    )
  connect(false)
  return { taken, acknowledged, connect, receive }
}

test('messages are acknowledged when they are safe, in the order of their arrival', async () => {
  const { taken, acknowledged, receive } = openInbox()
  for (const number of [7, 8, 9]) receive(number)
  taken[1]?.resolve()
  taken[2]?.reject(new Error('the bridge is closing'))
  await turn()
  assert.deepEqual(acknowledged, [])
  taken[0]?.resolve()
  await turn()
  assert.deepEqual(acknowledged, [7, 8])
})

test('a message that comes again in a resumed session is passed on once', async () => {
  const { taken, acknowledged, connect, receive } = openInbox()
  receive(1)
  receive(2)
  connect(true)
  receive(1, true)
  receive(2, true, Buffer.from('another'))
  assert.equal(taken.length, 3)
  for (const { resolve } of taken.slice(0, 2)) resolve()
  await turn()
  assert.deepEqual(acknowledged, [1])
})

test('a message of a lost session does not acknowledge a new one with its number', async () => {
  const { taken, acknowledged, connect, receive } = openInbox()
  receive(1)
  connect(false)
  receive(1, true)
  taken[0]?.resolve()
  await turn()
  assert.deepEqual([taken.length, acknowledged], [2, []])
})

test('a full inbox reads on when a message has left it', async () => {
  const { taken, receive } = openInbox()
  let reads = 0
  receive(1, false, Buffer.alloc(heldBytesMax), () => void reads++)
  assert.equal(reads, 0)
  taken[0]?.resolve()
  await turn()
  assert.equal(reads, 1)
})

test('a backlog at its limit is told once, however long it stays there', async () => {
  let times = 0
  const { taken, receive } = openInbox(() => void times++)
  for (let number = 1; number < receiveMax; number += 1) receive(number)
  assert.equal(times, 0)
  receive(receiveMax)
  taken[0]?.resolve()
  await turn()
  receive(receiveMax + 1)
  assert.equal(times, 1)
})
