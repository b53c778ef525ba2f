// What was revoked, cancelled or spent after a backup does not come back without the owner's word.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileStore } from '@myelin/base/system'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { createAgent, type NodeAgent, restoreFolder, saveFolder } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { loadUses } from '../../../features/learning/src/privacy/worker-uses.ts'
import { chargePredictions } from '../../../features/learning/src/tables/use/prediction-account.ts'

const slow = { tags: ['slow'] }

function desk(t: TestContext) {
  const cwd = mkdtempSync(join(tmpdir(), 'myelin-holds-'))
  t.after(() => rmSync(cwd, { recursive: true, force: true }))
  const pathOf = (name: string) => join(cwd, name)
  const run = (line: string) => runMyelin(line.split(' '), { cwd })
  const ok = async (line: string) => {
    const { code, stdout, stderr } = await run(line)
    assert.equal(code, 0, stderr)
    return stdout
  }
  const save = () => saveFolder({ folder: pathOf('old'), target: pathOf('saved') })
  return { pathOf, run, ok, save }
}

test(
  'a restored agent has no session until its owner confirms, and loses no mail',
  slow,
  async (t) => {
    const { pathOf, ok, save } = desk(t)
    const start = (home: string) => createAgent({ home: pathOf(home), listen: ['/memory/held'] })
    await using bob = await createAgent({})
    await using eve = await createAgent({ listen: ['/memory/held-eve'] })
    {
      await using lost = await start('old')
      for (const peer of [bob, eve])
        await peer.join(await lost.invite({ roles: ['member'] }), { roles: ['member'] })
      await save()
      await lost.trust.remove(eve.id)
    }
    await restoreFolder({ from: pathOf('saved'), folder: pathOf('first') })
    // An original that is held itself vouches for nothing.
    await restoreFolder({ from: pathOf('saved'), folder: pathOf('new'), after: pathOf('first') })
    await using ann = await start('new')
    await assert.rejects(eve.connect(ann.id), { code: 'SESSION_BUSY' })
    await assert.rejects(
      ann.connect(eve.addresses[0] ?? ''),
      /this agent takes no session.*restore --done/,
    )
    const sent = bob.send(ann.id, 'json', 'meanwhile', { receipt: 'stored' })
    await ann.trust.remove(eve.id)
    await ok('restore --done --home new')
    await sent
    await assert.rejects(eve.connect(ann.id))
  },
)

test('a job that was cancelled after the backup does not run', slow, async (t) => {
  const { pathOf, ok, save } = desk(t)
  await using lost = await createAgent({ home: pathOf('old') })
  const job = await lost.jobs.submit('pay', 'cancelled')
  await lost.jobs.submit('pay', 'wanted')
  await save()
  await job.cancel()
  await lost.close()
  await ok('restore saved --to held')
  await ok('restore saved --to kept --after old')
  for (const home of ['held', 'kept']) {
    await using agent = await createAgent({ home: pathOf(home) })
    const ran: unknown[] = []
    agent.jobs.work('pay', ({ input }) => ran.push(input))
    if (home === 'held') {
      await sleep(700)
      assert.equal(ran.length, 0)
      await (await agent.jobs.get(job.id)).cancel()
      await ok('restore --done --home held')
    }
    await eventually(() => ran.includes('wanted'))
    assert.deepEqual(ran, ['wanted'])
  }
})

test('a job that has ended after the backup does not run again', slow, async (t) => {
  const { pathOf, ok, save } = desk(t)
  const ran: unknown[] = []
  const serve = ({ jobs }: NodeAgent) =>
    jobs.work('pay', function* ({ input }) {
      yield ran.push(input)
      return input === 'dead' ? assert.fail('declined') : input
    })
  await using lost = await createAgent({ home: pathOf('old') })
  const terms = { attempts: 1, orderingKey: 'a' }
  const done = await lost.jobs.submit('pay', 'done', terms)
  const dead = await lost.jobs.submit('pay', 'dead', terms)
  const next = await lost.jobs.submit('other', 'next')
  await save()
  serve(lost)
  await dead.result().catch(() => {})
  await (await lost.jobs.submit('pay', 'later', { idempotencyKey: 'later' })).result()
  await lost.close()
  await ok('restore saved --to kept --after old')
  await using kept = await createAgent({ home: pathOf('kept') })
  serve(kept)
  kept.jobs.work('other', () => {})
  await (await kept.jobs.get(next.id)).result()
  await (await kept.jobs.submit('pay', 'later', { idempotencyKey: 'later' })).result()
  await (await kept.jobs.submit('pay', 'new', terms)).result()
  const again = await kept.jobs.get(done.id)
  assert.deepEqual([await again.result(), await Array.fromAsync(again)], ['done', [1]])
  await assert.rejects((await kept.jobs.get(dead.id)).result(), /declined/)
  assert.deepEqual(ran, ['done', 'dead', 'later', 'new'])

  await restoreFolder({ from: pathOf('saved'), folder: pathOf('held') })
  await using held = await createAgent({ home: pathOf('held') })
  serve(held)
  await sleep(700)
  assert.equal(ran.length, 4)
})

test(
  'a workflow goes on from the steps of the original, once that is confirmed',
  slow,
  async (t) => {
    const { pathOf, ok, save } = desk(t)
    const ran: string[] = []
    const serve = ({ jobs }: NodeAgent) =>
      jobs.work('order', async ({ step, child }) => {
        await step('pay', () => ran.push('pay'))
        return await child('ship', 'ship', 0, { orderingKey: 'a' })
      })
    await using lost = await createAgent({ home: pathOf('old') })
    const job = await lost.jobs.submit('order')
    await save()
    serve(lost)
    await eventually(async () => (await job.status()).sleep)
    await lost.close()
    await ok('restore saved --to kept --after old')
    await using kept = await createAgent({ home: pathOf('kept') })
    serve(kept)
    kept.jobs.work('ship', () => ran.push('ship'))
    await sleep(700)
    assert.deepEqual(ran, ['pay'])
    await ok('restore --done --home kept')
    await (await kept.jobs.get(job.id)).result()
    assert.deepEqual(ran, ['pay', 'ship'])
  },
)

test('a restored authority vouches for no certificate that was revoked since', slow, async (t) => {
  const { run, ok, save } = desk(t)
  await ok('ca init --ca old')
  await ok('ca intermediate europe --ca old')
  await ok('ca issue early --ca old')
  await ok('ca token unused --at https://127.0.0.1:1 --ca old')
  await save()
  await ok('ca issue late --ca old')
  for (const name of ['early', 'late']) await ok(`ca revoke ${name} --ca old`)
  assert.match(await ok('restore saved --to held'), /does not renew them, so enrol their agents/)
  const serving = 'serve --http 127.0.0.1:0 --https 127.0.0.1:0'
  for (const words of ['ocsp early.pem', 'crl', 'bundle', serving])
    assert.match((await run(`ca ${words} --ca held`)).stderr, /was restored.*restore --done/s)
  assert.match(await ok('ca token --list --ca held'), /no unused tokens/)
  await ok('ca revoke early --ca held')
  await ok('restore --done --home held')
  assert.match(await ok('ca ocsp early.pem --ca held'), /^revoked/)
  await ok('restore saved --to kept --after old')
  for (const name of ['early', 'late'])
    assert.match(await ok(`ca ocsp ${name}.pem --ca kept`), /^revoked/)
})

test('a backup from before the first use gives no privacy budget back', slow, async (t) => {
  const { pathOf, ok, save } = desk(t)
  const predict = (home: string, count: number) =>
    chargePredictions(fileStore(pathOf(home)), { count, epsilon: 1, budget: 4 })
  const uses = () => loadUses(fileStore(pathOf('held')), { epsilon: 4, delta: 1e-5 })
  await (await createAgent({ home: pathOf('old') })).close()
  await save()
  await predict('old', 3)
  await ok('restore saved --to held')
  await ok('restore --done --home held')
  await assert.rejects(predict('held', 1), /counts as used up/)
  await assert.rejects(uses(), /counts as used up/)
  await ok('learn spent 3 --home held')
  assert.equal(await predict('held', 1), 4)
  assert.equal((await uses())?.length, 1)
  await ok('restore saved --to kept --after old')
  await ok('learn spent 0 --home kept')
  assert.equal(await predict('kept', 1), 4)
})

test('a join token that was withdrawn after the backup stays invalid', slow, async (t) => {
  const { pathOf, ok, save } = desk(t)
  const start = (home: string) => createAgent({ home: pathOf(home), listen: ['/memory/voided'] })
  await using lost = await start('old')
  const token = await lost.invite()
  await save()
  await lost.security.withdraw(token)
  await lost.close()
  await ok('restore saved --to new')
  await ok('restore --done --home new')
  await using _restored = await start('new')
  await using bob = await createAgent({})
  await assert.rejects(bob.join(token), { code: 'SESSION_TOKEN_UNKNOWN' })
})
