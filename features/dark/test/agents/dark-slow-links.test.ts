// A call to a dark domain crosses six links, so the limits of one link are too short for it.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runVirtualCell } from '@myelin/fixtures/transfers/cell'
import { links } from '@myelin/fixtures/transfers/links'
import type { Scene } from '@myelin/fixtures/transfers/scene'
import type { NodeAgent } from '@myelin/node'

const satellite = { ...links.narrow, tripMs: 1000 }

/** Rejects if the first call to a new domain fails. */
async function call(
  send: (ann: NodeAgent, address: string) => Promise<unknown>,
  session: { handshakeTimeoutMs?: number } = {},
) {
  const done = new Error('the call has arrived')
  const run = async (scene: Scene) => {
    const names = ['ann', 'bob', 'cem', 'dia', 'eva'] as const
    const [ann, bob] = await scene.agents(names, { mesh: { isOn: true } })
    const { address } = await bob.network.dark.open({
      name: 'shop',
      session,
      prepare: (agent) => void agent.handle('json', () => 'pong'),
    })
    await send(ann, address)
    // This cell carries no payload to measure.
    throw done
  }
  await runVirtualCell({ name: 'call', feature: 'dark', run }, satellite).catch((error) => {
    if (error !== done) throw error
  })
}

test('a request reaches a dark domain over links with a round trip of a second', () =>
  call(async (ann, address) => {
    assert.equal((await ann.request(address, 'json', 'ping')).payload, 'pong')
  }))

test('mail does so, too', { tags: ['slow'] }, () =>
  call(async (ann, address) => {
    const receipt = await ann.mail.send(address, 'json', 'ping', { receipt: 'delivered' })
    assert.notEqual(receipt.signer, ann.id)
  }),
)

test('a handshake limit that the owner of a domain sets is fixed', { tags: ['slow'] }, () =>
  assert.rejects(
    call((ann, address) => ann.request(address, 'json', 'ping'), { handshakeTimeoutMs: 10_000 }),
    { code: 'SESSION_HANDSHAKE_TIMEOUT' },
  ),
)
