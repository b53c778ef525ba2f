// Copies become equal although parcels of an upload fail.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { entriesOf, members } from './members.ts'

const faults: Readonly<Record<string, (request: number) => boolean>> = {
  'one parcel is lost': (request) => request === 2,
  'every third parcel is lost': (request) => request % 3 === 0,
  'the member takes no requests': () => true,
}

for (const [name, fails] of Object.entries(faults))
  test(`a comparison brings everything, and the log warns once, if ${name}`, async () => {
    const { alice: before, bob, open, logged } = await members()
    for (let i = 0; i < 20; i += 1) await before.vault.set(`k${i}`, new Uint8Array(100_000))
    let requests = 0
    const alice = open(before.keys, before.store, {
      isConnected: () => true,
      request: async (_to, parcel) => {
        if (fails(++requests)) throw new Error('refused')
        return await bob.exchange.receive(before.keys.agent, parcel)
      },
    })
    await bob.exchange.compare(alice.keys.agent)
    assert.deepEqual(entriesOf(bob), entriesOf(alice))
    assert.deepEqual(
      logged.filter((line) => line.startsWith('warn')),
      ['warn vault-comparison-failed'],
    )
  })
