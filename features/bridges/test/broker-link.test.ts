import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Logger, silentLogger } from '@myelin/base'
import { VirtualClock } from '@myelin/testkit'
import { BrokerLink } from '../src/broker-link.ts'

async function openLink() {
  const clock = new VirtualClock()
  const broker = { refusal: '', forbids: false, got: [] as string[], end: (_reason: string) => {} }
  const events: string[] = []
  const logger: Logger = { ...silentLogger, log: (_level, event) => void events.push(event) }
  const dial = async () => {
    if (broker.refusal !== '') throw new Error(broker.refusal)
    const { promise: closed, resolve } = Promise.withResolvers<string>()
    const end = (reason: string) => {
      connection.isOpen = false
      resolve(reason)
    }
    const subscribe = async (address: string) => {
      if (broker.forbids) throw new Error('Not authorized')
      broker.got.push(address)
    }
    const connection = { isOpen: true, window: 8, closed, subscribe, close: async () => end('') }
    broker.end = end
    return connection
  }
  const options = { url: 'mqtt://ann:secret@localhost:1883', logger }
  const link = new BrokerLink<Awaited<ReturnType<typeof dial>>>('MQTT broker', options, clock)
  await link.open(dial)
  const pass = (seconds: number) => clock.advance(seconds * 1000)
  const troubles = () => link.health().flatMap(({ state, says }) => (state === 'ok' ? [] : [says]))
  return { link, broker, events, pass, troubles }
}

test('a link keeps trying, tells each change once, subscribes again and sends what has waited', async () => {
  const { link, broker, events, pass, troubles } = await openLink()
  await link.subscribe('to')
  broker.refusal = 'Not authorized'
  broker.end('it has closed the connection')
  const sent = ['one', 'two'].map((text) => link.send(1, async () => broker.got.push(text)))
  await pass(30)
  assert.deepEqual(troubles(), [
    'no connection to the MQTT broker at localhost:1883: Not authorized',
  ])
  broker.refusal = ''
  await pass(5)
  await Promise.all(sent)
  assert.deepEqual(broker.got, ['to', 'to', 'one', 'two'])
  assert.deepEqual(events, ['bridge-broker-failed', 'bridge-broker-failed', 'bridge-broker-back'])
  assert.deepEqual(troubles(), [])
})

test('a subscription that is refused later is a fault until the broker allows it', async () => {
  const { link, broker, events, pass, troubles } = await openLink()
  await link.subscribe('to')
  broker.forbids = true
  broker.end('restart')
  await pass(20)
  assert.match(troubles().join(), /refuses the subscription to to: Not authorized/)
  broker.forbids = false
  await pass(5)
  assert.deepEqual(troubles(), [])
  assert.deepEqual(events.slice(2), ['bridge-not-subscribed', 'bridge-subscribed'])
})

test('a message that ends each connection is refused, and the others arrive', async () => {
  const { link, broker, pass, troubles } = await openLink()
  const send = (text: string) =>
    link.send(1, async (connection) => {
      await Promise.resolve()
      if (text === 'large') broker.end('Packet too large')
      if (!connection.isOpen) throw new Error('closed')
      broker.got.push(text)
    })
  const outcomes = Promise.allSettled(['large', 'one', 'two'].map(send))
  await pass(10)
  const statuses = (await outcomes).map(({ status }) => status)
  assert.deepEqual(statuses, ['rejected', 'fulfilled', 'fulfilled'])
  assert.deepEqual(broker.got, ['one', 'two'])
  assert.match(troubles().join(), /has not taken the message: .*Packet too large/)
})
