// Messages, streams and mail in the link matrix (design/evidence/networks.md#link-matrix).

import assert from 'node:assert/strict'
import { byStream, noise, split } from '@myelin/fixtures/transfers/payload'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  {
    name: 'send',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'])
      await scene.carry(async (payload, receive) => {
        bob.handle<Uint8Array>('data', (message) => receive(message.payload))
        for (const part of split(payload, 16_000)) await ann.send(bob.id, 'data', part)
      })
    },
  },
  {
    name: 'at-least-once',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'])
      await scene.carry(async (payload, receive) => {
        bob.handle<Uint8Array>('data', (message) => receive(message.payload))
        await ann.send(bob.id, 'data', payload, { delivery: 'at-least-once' })
      })
    },
  },
  {
    name: 'request',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'])
      await scene.carry(async (payload, receive) => {
        bob.handle<Uint8Array>('data', (message) => receive(message.payload))
        await ann.request(bob.id, 'data', payload)
      })
    },
  },
  {
    name: 'streamed-answer',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'])
      await scene.carry(async (payload, receive) => {
        bob.handle('data', async function* () {
          yield* split(payload, 100_000)
        })
        for await (const part of ann.requestStream(bob.id, 'data', noise(1)))
          receive(part.payload as Uint8Array)
      })
    },
  },
  {
    name: 'stream',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'])
      await scene.carry(byStream(ann, bob))
    },
  },
  {
    name: 'topic',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'])
      await scene.carry(async (payload, receive) => {
        await bob.topics.subscribe<Uint8Array>('news', (message) => receive(message.payload)).ready
        for (const part of split(payload, 16_000))
          assert.deepEqual((await ann.topics.publish('news', part)).failed, [])
      })
    },
  },
  {
    name: 'mail',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'])
      await scene.carry(async (payload, receive) => {
        bob.handle<Uint8Array>('data', (message) => receive(message.payload))
        await ann.mail.send(bob.id, 'data', payload)
      })
    },
  },
  {
    name: 'relayed-mail',
    // To the relay, and from there.
    copies: 2,
    async run(scene) {
      const relay = await scene.start({ name: 'relay', relay: { isOn: true } })
      const ann = await scene.start({ name: 'ann' })
      const options = { name: 'bob', home: scene.folder, relay: { use: relay.addresses } }
      const away = await scene.start(options)
      for (const agent of [ann, away]) await scene.connect(agent, relay)
      await scene.connect(ann, away)
      await away.close()
      await scene.carry(async (payload, receive) => {
        assert.equal((await ann.mail.send(away.id, 'data', payload)).signer, relay.id)
        await ann.close()
        const bob = await scene.start(options)
        bob.handle<Uint8Array>('data', (message) => receive(message.payload))
      })
    },
  },
]
