import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { listening } from '@myelin/fixtures/agents/door-world'
import { coreOf } from '@myelin/node'

function temporaryHome() {
  const path = mkdtempSync(join(tmpdir(), 'myelin-'))
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true }) }
}

test('the token of a removed agent does not let it in again, also after a restart', async () => {
  using home = temporaryHome()
  await using bob = await listening('bob')
  {
    await using host = await listening('host', home.path)
    await host.join(await bob.invite())
    await host.trust.remove(bob.id)
    await assert.rejects(host.join(await bob.invite()), { code: 'NODE_JOIN' })
  }
  await using host = await listening('host', home.path)
  const token = await bob.invite()
  await assert.rejects(host.join(token, { roles: ['member'] }), /myelin trust add/)
  await host.trust.add({ agent: bob.id, roles: ['member'], source: 'manual', addedMs: 1 })
  assert.equal(await host.join(token), bob.id)
})

test('an agent that is removed while its token is used stays out', async () => {
  for (const isJoinFirst of [true, false]) {
    using home = temporaryHome()
    await using bob = await listening('bob')
    await using host = await listening('host', home.path)
    await host.trust.add({ agent: bob.id, roles: ['observer'], source: 'manual', addedMs: 1 })
    const token = await bob.invite()
    const steps = [() => host.join(token, { roles: ['member'] }), () => host.trust.remove(bob.id)]
    await Promise.allSettled((isJoinFirst ? steps : steps.toReversed()).map((step) => step()))
    assert.equal(host.trust.get(bob.id), undefined)
    assert.equal(coreOf(host).security.access.judge.of(bob.id).isAdmitted, false)
  }
})

test('an issuer that is trusted already keeps its roles and its name', async () => {
  await using bob = await listening('bob')
  await using host = await listening('host')
  const entry = {
    agent: bob.id,
    name: 'b',
    roles: ['worker'],
    source: 'manual',
    addedMs: 1,
  } as const
  await host.trust.add(entry)
  await host.join(await bob.invite())
  assert.deepEqual(host.trust.get(bob.id), entry)
})

test('a failed join stores no trust by a pass, and a home that has stored some opens', async () => {
  using home = temporaryHome()
  const bob = await listening('bob')
  const token = await bob.invite()
  await bob.close()
  const lent = { agent: bob.id, roles: ['member'], source: 'mesh', addedMs: 1 } as const
  {
    await using host = await listening('host', home.path)
    host.trust.lend(lent)
    await assert.rejects(host.join(token))
    assert.deepEqual(host.trust.get(bob.id), lent)
    await host.trust.add(lent)
  }
  await using host = await listening('host', home.path)
  assert.equal(host.trust.get(bob.id), undefined)
  await host.trust.add({ ...lent, source: 'manual' })
})

test('a token lets an agent in while its call without one is being refused', async () => {
  await using relay = await listening('relay')
  await using bob = await listening('bob')
  const token = await relay.invite()
  await bob.trust.add({ agent: relay.id, roles: ['member'], source: 'manual', addedMs: 1 })
  const early = bob.connect(relay.addresses[0] as string)
  const [refused, joined] = await Promise.allSettled([early, bob.join(token)])
  assert.equal(refused.status, 'rejected')
  assert.deepEqual(joined, { status: 'fulfilled', value: relay.id })
})

test('roles that are not understood let no member in', async () => {
  await using bob = await listening('bob')
  await using host = await listening('host')
  const token = await bob.invite()
  const refusal = {
    code: 'NODE_JOIN',
    message: /did you mean "roles"|roles must be a list|an object with roles/,
  }
  for (const slip of [{ role: 'observer' }, { roles: 'observer' }, 'observer', ['observer']]) {
    await assert.rejects(host.invite(slip as never), refusal)
    await assert.rejects(host.join(token, slip as never), refusal)
  }
  assert.deepEqual(host.trust.list(), [])
})

test('an unknown option of a token is refused', async () => {
  await using host = await listening('host')
  const refusal = /invite has no option "lifetime"; .*lifetimeMs/
  await assert.rejects(host.invite({ lifetime: 60 } as never), refusal)
})
