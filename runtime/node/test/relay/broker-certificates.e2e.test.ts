// Agents that require certificates and share nothing but a broker, so that no session shows one.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { silentLogger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { openEngine } from '@myelin/engines'
import {
  type AgentOptions,
  type CertifiedAgent,
  CertifiedSwarm,
} from '@myelin/fixtures/certificates/certified-swarm'
import { natsServer, redisServer } from '@myelin/fixtures/servers/servers'
import { confirmRestore, coreOf, createAgent, type NodeAgent } from '@myelin/node'
import { eventually, runTool, skipWithoutTool } from '@myelin/testkit'
import { keepHolds } from '../../../agent/src/backup/restore-todo.ts'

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

    alice.agent.security.certificates.show(await swarm.issue('alice', alice.keys))
    await sleep(alice.issued.certificate.notAfterMs + 1100 - Date.now())
    assert.partialDeepStrictEqual(coreOf(bob).security.access.judge.of(alice.agent.id), {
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
    alice.agent.security.certificates.show({ chain: alice.chain })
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
    await swarm.revoke(revoked, bob.security.certificates.verifier ?? assert.fail())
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

const withRedis = { skip: skipWithoutTool('redis-server') }

/** Bob has never met Alice, and cannot judge her certificate until `mend` has run. */
async function mailWaits(
  bobs: AgentOptions,
  spoil: (url: string, alice: CertifiedAgent) => Promise<unknown>,
  mend: (swarm: CertifiedSwarm, alice: CertifiedAgent, bob: NodeAgent) => void,
) {
  await using server = await redisServer()
  await using swarm = await CertifiedSwarm.open()
  const { agent: bob } = await swarm.agent('bob', { ...optionsAt(server.url), ...bobs })
  const lax = { ...optionsAt(server.url), certificates: { admission: 'ignore' } } as const
  const alice = await swarm.agent('alice', lax)
  const got: unknown[] = []
  bob.handle('json', ({ payload }) => void got.push(payload))
  await spoil(server.url, alice)
  await alice.agent.mail.send(bob.id, 'json', 'hello')
  await eventually(async () => (await redis(server.url, 'XLEN', `myelin:mail:{${bob.id}}`)) === '0')
  assert.equal(got.length, 0)
  mend(swarm, alice, bob)
  await eventually(() => got.length === 1)
}

async function redis(url: string, ...words: string[]) {
  return (await runTool('redis-cli', ['-u', url, ...words])).stdout.trim()
}

test('mail of a stranger waits while the broker cannot give its certificate', withRedis, () =>
  mailWaits(
    {},
    async (url, { agent }) => {
      const key = `myelin:certificate:{${agent.id}}`
      await eventually(async () => (await redis(url, 'DEL', key)) === '1')
      // Redis answers GET of a list with an error.
      await redis(url, 'LPUSH', key, 'x')
    },
    (_, { agent, chain }) => agent.security.certificates.show({ chain }),
  ),
)

test('mail of a stranger waits for the revocation lists of its issuers', withRedis, () =>
  mailWaits(
    { shows: 'nothing', certificates: { admission: 'require', revocation: 'hard' } },
    async () => {},
    ({ authority }, _, bob) => {
      for (const { label } of authority.issuers.all())
        bob.security.certificates.verifier?.updateCrl(
          authority.lists.newest(label)?.encoded as Uint8Array,
        )
    },
  ),
)

test('a restored agent stores no certificate until its owner confirms', withRedis, async () => {
  await using server = await redisServer()
  await using swarm = await CertifiedSwarm.open()
  await using broker = await openEngine({
    url: server.url,
    clock: systemClock,
    logger: silentLogger,
  })
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-held-'))
  const { chain } = await swarm.agent('bob')
  await (await createAgent({ home: folder.path })).close()
  await keepHolds(folder.path, ['peers'])
  const options = { home: folder.path, relay: { engine: server.url }, certificates: { chain } }
  await using bob = await createAgent(options)
  await eventually(async () => (await broker.findRecord(bob.id)) !== undefined)
  assert.equal(await broker.findCertificate?.(bob.id), undefined)
  await confirmRestore(folder.path)
  await eventually(async () => (await broker.findCertificate?.(bob.id)) !== undefined)
})
