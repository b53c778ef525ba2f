// Trainings among agents that require certificates.

import assert from 'node:assert/strict'
import { appendFileSync, existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { runningAuthority } from '@myelin/fixtures/certificates/running-authority'
import { Machine } from '@myelin/fixtures/duties/machine'
import { expectedWeight, withoutNumpy } from '@myelin/fixtures/learning/site-samples'
import { eventually } from '@myelin/testkit'
import { dataOf, federation, trustedBy } from './federation.ts'

const slow = { skip: withoutNumpy, tags: ['slow'] }

async function consortium() {
  await using opened = new AsyncDisposableStack()
  const served = opened.use(await runningAuthority())
  const all = opened.use(
    await federation({ north: 2 }, [], {}, async (machine) => {
      await machine.ok('enrol', await served.token(machine.name))
      appendFileSync(
        join(machine.folder, 'myelin.toml'),
        '\n[certificates]\nadmission = "require"\n',
      )
    }),
  )
  const [north] = all.sites
  await north.ok('site', 'allow', 'train.py')
  const kept = opened.move()
  return {
    ...all,
    north,
    revoke: ({ home }: Machine) => served.revokeAgentOf(home),
    /** Resolves while the site computes the second round. */
    async held(home: string) {
      writeFileSync(dataOf(north, 'hold'), '')
      const training = all.lab.start(...all.words(home))
      await eventually(() => existsSync(dataOf(north, 'held')))
      return training
    },
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  }
}

test("sites train by the researcher's certificate, until it is revoked", slow, async () => {
  await using all = await consortium()
  const { lab, north } = all
  await lab.ok(...all.words('one'))
  assert.equal(await all.weightOf('one'), expectedWeight(2, 0.5, 3))
  const training = await all.held('two')
  await all.revoke(lab)
  assert.equal(await training.exit, 1)
  assert.match(training.lines.join('\n'), /NODE_CERTIFICATE: .* revoked/)
  await eventually(async () => (await trustedBy(north)).join() === lab.id)
})

test('a site ends the experiment of a researcher that loses its role', slow, async () => {
  await using all = await consortium()
  const { lab, north } = all
  await all.held('one')
  await north.ok('trust', 'add', lab.id, '--role', 'observer')
  await eventually(async () => (await trustedBy(north)).join() === lab.id)
})

test('a training with tokens admits only workers with a certificate', slow, async () => {
  await using all = await consortium()
  const { lab, north } = all
  const training = lab.start(...'learn start --agents 2 --rounds 1 --home digits'.split(' '))
  const token = /myelin-join-\S+/.exec(await training.line(/myelin learn join/))?.[0] ?? ''
  await using stranger = new Machine(lab.folder, 'stranger')
  const refused = await stranger.run('learn', 'join', token, '--home', 'worker')
  assert.match(refused.stderr, /SESSION_CERTIFICATE/)
  await north.ok('learn', 'join', token, '--home', 'worker')
  assert.equal(await training.exit, 0)
  assert.match(training.lines.join('\n'), /round 1 of 1.*from 2 updates/)
})
