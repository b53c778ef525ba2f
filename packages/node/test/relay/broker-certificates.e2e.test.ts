// Agents that require certificates and share nothing but a broker, so that no session shows one.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { natsServer, redisServer } from '@myelin/fixtures/servers/servers'
import { eventually, skipWithoutTool } from '@myelin/testkit'

const subjects = [
  { name: 'NATS', program: 'nats-server', start: natsServer },
  { name: 'Redis', program: 'redis-server', start: () => redisServer() },
]

const optionsAt = (engine: string) =>
  ({ listen: [], relay: { engine }, certificates: { admission: 'require' } }) as const

for (const { name, program, start } of subjects) {
  const skip = skipWithoutTool(program)

  test(`mail at ${name} outlasts the first certificate of its sender`, { skip }, async () => {
    await using server = await start()
    await using swarm = await CertifiedSwarm.open()
    const { agent: bob } = await swarm.agent('bob', optionsAt(server.url))
    const alice = await swarm.agent('alice', { ...optionsAt(server.url), lifetimeMs: 6000 })
    const got: unknown[] = []
    bob.handle('json', ({ payload }) => void got.push(payload))
    const send = (text: string) => alice.agent.mail.send(bob.id, 'json', text, { receipt: 'read' })
    assert.equal((await send('one')).signer, bob.id)

    alice.agent.certificates.show(await swarm.issue('alice', alice.keys))
    await sleep(alice.issued.certificate.notAfterMs + 1100 - Date.now())
    assert.partialDeepStrictEqual(bob.access.judge.of(alice.agent.id), {
      reason: 'certificate_expired',
    })
    assert.equal((await send('two')).signer, bob.id)
    assert.deepEqual(got, ['one', 'two'])
  })

  test(`a certificate reaches ${name} before the mail that needs it`, { skip }, async () => {
    await using server = await start()
    await using swarm = await CertifiedSwarm.open()
    const { agent: bob } = await swarm.agent('bob', optionsAt(server.url))
    const alice = await swarm.agent('alice', { ...optionsAt(server.url), shows: 'nothing' })
    bob.handle('json', () => {})
    alice.agent.certificates.show({ chain: alice.chain })
    const receipt = await alice.agent.mail.send(bob.id, 'json', 'hello', { receipt: 'read' })
    assert.equal(receipt.signer, bob.id)
  })

  test(`a certificate in ${name} counts only if it passes every check`, { skip }, async () => {
    await using server = await start()
    await using swarm = await CertifiedSwarm.open()
    await using foreign = await CertifiedSwarm.open()
    const lax = { ...optionsAt(server.url), certificates: { admission: 'ignore' } } as const
    const { agent: bob } = await swarm.agent('bob', optionsAt(server.url))
    const revoked = await swarm.agent('revoked', lax)
    await swarm.revoke(revoked, bob.certificates.verifier ?? assert.fail())
    const alice = await swarm.agent('alice', lax)
    const refused = [revoked, await foreign.agent('foreign', lax)]
    const authors: string[] = []
    bob.handle('json', ({ from }) => void authors.push(from))
    // The broker hands out parcels in their order, so the last one shows that the others were judged.
    for (const { agent } of [...refused, alice]) await agent.mail.send(bob.id, 'json', 'hello')
    await eventually(() => authors.length > 0)
    assert.deepEqual(authors, [alice.agent.id])
  })
}
