import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { groups } from '@myelin/groups/feature'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

function newHome(t: TestContext): string {
  const home = mkdtempSync(join(tmpdir(), 'myelin-groups-'))
  t.after(() => rmSync(home, { recursive: true, force: true }))
  return home
}

test('an agent without groups neither opens them nor has their files', async (t) => {
  const home = newHome(t)
  await using agent = await createAgent({ home })
  assert.equal(agent.features.list().find(({ name }) => name === 'groups')?.isOpen, false)
  assert.ok(!readdirSync(home).some((name) => name.startsWith('groups')))
  assert.equal(agent.groups, agent.groups)
  assert.ok(!Object.keys(agent).includes('group'))
})

test('an invitation waits while the file of the groups cannot be opened', async (t) => {
  const home = newHome(t)
  await using ann = await createAgent({ listen: ['/memory/groups-opening'] })
  await using bob = await createAgent({ home })
  await bob.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
  mkdirSync(join(home, 'groups.sqlite'))
  await (await ann.groups.create('team')).invite(bob.id)
  await eventually(async () => (await bob.features.health()).some((one) => one.about === 'groups'))
  rmSync(join(home, 'groups.sqlite'), { recursive: true })
  await eventually(async () => (await bob.groups.invitations()).length === 1)
})

test('a feature cannot take a door operation of groups', async () => {
  const doorOperations = groups.doorOperations ?? []
  const other = { name: 'other', open: groups.open ?? assert.fail(), doorOperations }
  await assert.rejects(createAgent({ features: [other] }), {
    code: 'NODE_FEATURE',
    message: /both have the door operation 6/,
  })
})
