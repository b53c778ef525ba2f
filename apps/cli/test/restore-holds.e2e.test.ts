// What was revoked, cancelled or spent after a backup does not come back without the owner's word.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileStore } from '@myelin/base/system'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { createAgent, restoreFolder, saveFolder } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { loadUses } from '../../../features/learning/src/privacy/worker-uses.ts'
import { chargePredictions } from '../../../features/learning/src/tables/use/prediction-account.ts'

const slow = { tags: ['slow'] }

function desk(t: TestContext) {
  const cwd = mkdtempSync(join(tmpdir(), 'myelin-holds-'))
  t.after(() => rmSync(cwd, { recursive: true, force: true }))
  const place = (name: string) => join(cwd, name)
  const run = (line: string) => runMyelin(line.split(' '), { cwd })
  const ok = async (line: string) => {
    const { code, stdout, stderr } = await run(line)
    assert.equal(code, 0, stderr)
    return stdout
  }
  const save = () => saveFolder({ folder: place('old'), target: place('saved') })
  return { place, run, ok, save }
}

test(
  'a restored agent has no session until its owner confirms, and loses no mail',
  slow,
  async (t) => {
    const { place, ok, save } = desk(t)
    const start = (home: string) => createAgent({ home: place(home), listen: ['/memory/held'] })
    await using bob = await createAgent({})
    await using eve = await createAgent({ listen: ['/memory/held-eve'] })
    {
      await using lost = await start('old')
      for (const peer of [bob, eve]) await peer.join(await lost.invite())
      await save()
      await lost.trust.remove(eve.id)
    }
    await restoreFolder({ from: place('saved'), folder: place('first') })
    // An original that is held itself vouches for nothing.
    await restoreFolder({ from: place('saved'), folder: place('new'), after: place('first') })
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
  const { place, ok, save } = desk(t)
  await using lost = await createAgent({ home: place('old') })
  const job = await lost.jobs.submit('pay', 'cancelled')
  await lost.jobs.submit('pay', 'wanted')
  await save()
  await job.cancel()
  await lost.close()
  await ok('restore saved --to held')
  await ok('restore saved --to kept --after old')
  for (const home of ['held', 'kept']) {
    await using agent = await createAgent({ home: place(home) })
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
  const { place, ok, save } = desk(t)
  const predict = (home: string, count: number) =>
    chargePredictions(fileStore(place(home)), { count, epsilon: 1, budget: 4 })
  const uses = () => loadUses(fileStore(place('held')), { epsilon: 4, delta: 1e-5 })
  await (await createAgent({ home: place('old') })).close()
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
  const { place, ok, save } = desk(t)
  const start = (home: string) => createAgent({ home: place(home), listen: ['/memory/voided'] })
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
