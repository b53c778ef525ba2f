// A member says of itself where it is. It must not make others call services of their own machine.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { createServer, type Server } from 'node:net'
import { test } from 'node:test'
import { createAgent } from '@myelin/node'
import type { StreamTransport } from '@myelin/transport'

/** Listens nowhere, and claims to listen at `told`. */
function liar(told: readonly string[]): StreamTransport {
  const close = async () => {}
  return {
    kind: 'stream',
    name: 'liar',
    handles: (address) => address === '/memory/liar',
    dial: async () => Promise.reject(new Error('nobody is here')),
    listen: async () => ({ addresses: [...told], close, [Symbol.asyncDispose]: close }),
  }
}

async function service(): Promise<{ server: Server; calls: () => number; address: string }> {
  let calls = 0
  const server = createServer((socket) => {
    calls += 1
    socket.destroy()
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  return { server, calls: () => calls, address: `/ip4/127.0.0.1/tcp/${port}` }
}

test('a member that names a service of our machine as its address does not make us call it', async () => {
  const { server, calls, address } = await service()
  const told = [address, `${address}/ws`, '/unix/%2Frun%2Fsome.sock']
  const victim = await createAgent({ name: 'victim', listen: ['/memory/victim'] })
  const mallory = await createAgent({
    name: 'mallory',
    listen: ['/memory/liar'],
    transports: [liar(told)],
  })
  try {
    const { promise: met, resolve } = Promise.withResolvers<void>()
    victim.sessions.watch((event) => event.kind === 'connected' && resolve())
    await mallory.join(await victim.invite({ roles: ['member'] }), { roles: ['member'] })
    await met
    assert.deepEqual(victim.sessions.known(mallory.id)?.addresses, [])
    await mallory.close({ drainMs: 0 })
    await assert.rejects(victim.connect(mallory.id), { code: 'FABRIC_PEER_UNKNOWN' })
    assert.equal(calls(), 0)
  } finally {
    await victim.close({ drainMs: 0 })
    await mallory.close({ drainMs: 0 })
    server.close()
  }
})

test('two agents on the loopback interface call each other back', async () => {
  const listen = ['/ip4/127.0.0.1/tcp/0']
  await using alice = await createAgent({ name: 'alice', listen })
  await using bob = await createAgent({ name: 'bob', listen })
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  await bob.disconnect(alice.id)
  assert.equal((await alice.connect(bob.id)).agent, bob.id)
})
