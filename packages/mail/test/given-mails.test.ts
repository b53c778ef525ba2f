import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AgentId } from '@myelin/identity'
import { VirtualClock } from '@myelin/testkit'
import { GivenMails } from '../../mail/src/relay/given-mails.ts'

const [ann, bob] = ['ann', 'bob'] as [AgentId, AgentId]
const relay = { name: 'relay' }
const mail = (sequence: number) =>
  ({ id: Uint8Array.of(sequence), priority: 'normal', sequence, createdMs: 0 }) as const

test('what a keeper was given is forgotten when it is confirmed, or old', async () => {
  const clock = new VirtualClock()
  const given = new GivenMails(clock, () => 1000)
  for (const to of [ann, bob]) for (const number of [1, 2, 3]) given.add(to, relay, mail(number))
  assert.ok(!given.has(ann, { name: 'another' }, mail(1)))
  given.forgetConfirmed({ to: ann, floors: [9, 9, 3, 9] })
  const known = (to: AgentId) => [1, 2, 3].filter((number) => given.has(to, relay, mail(number)))
  assert.deepEqual([known(ann), known(bob), given.size], [[3], [1, 2, 3], 4])
  await clock.advance(1000)
  given.add(bob, relay, mail(4))
  assert.equal(given.size, 1)
})

test('a mail that was given up and is sent again under its key goes to the keeper again', () => {
  const given = new GivenMails(new VirtualClock(), () => 1000)
  given.add(ann, relay, mail(1))
  assert.ok(!given.has(ann, relay, { ...mail(1), sequence: 2 }))
})
