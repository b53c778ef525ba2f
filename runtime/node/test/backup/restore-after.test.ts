// Removals since a backup: carried over from the original home, or left to the owner as a warning.

import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { systemClock as clock } from '@myelin/base/system'
import { confirmRestore, createAgent, localControl, restoreFolder, saveFolder } from '@myelin/node'

const root = mkdtempSync(join(tmpdir(), 'myelin-restore-after-'))
after(() => rmSync(root, { recursive: true, force: true }))
const place = (name: string) => join(root, name)

test('what was withdrawn since the backup stays so, or is a warning', {
  tags: ['slow'],
}, async () => {
  const [home, from] = [place('home'), place('backup')]
  await using other = await createAgent({ home: place('other') })
  await using lowered = await createAgent({})
  await using late = await createAgent({})
  {
    await using agent = await createAgent({ home })
    await using control = localControl({ agent, clock })
    const entry = { source: 'manual', addedMs: 1 } as const
    await agent.trust.add({ ...entry, agent: other.id, roles: ['member'] })
    await agent.trust.add({ ...entry, agent: lowered.id, roles: ['member', 'admin'] })
    await saveFolder({ folder: home, target: from })
    await control.call('trust-remove', { agent: other.id })
    await agent.trust.add({ ...entry, agent: lowered.id, roles: ['member'] })
    await agent.trust.add({ ...entry, agent: late.id, roles: ['member'] })
  }
  const folder = place('after')
  await assert.rejects(restoreFolder({ from, folder, after: place('other') }), /another agent/)
  await assert.rejects(restoreFolder({ from, folder, after: place('none') }), /cannot read/)
  assert.equal(existsSync(folder), false)
  const { withdrawn, trustTodo } = await restoreFolder({ from, folder, after: home })
  assert.deepEqual([withdrawn, trustTodo], [2, []])
  {
    await using agent = await createAgent({ home: folder })
    await using control = localControl({ agent, clock })
    const trusted = agent.trust.list().map(({ agent, roles }) => [agent, roles])
    assert.deepEqual(trusted, [[lowered.id, ['member']]])
    assert.ok(JSON.stringify(await control.call('restraints', {})).includes(other.id))
  }
  await restoreFolder({ from, folder: place('plain') })
  await using agent = await createAgent({ home: place('plain') })
  await using control = localControl({ agent, clock })
  const warnings = async () =>
    (await control.call('health', {})).lines.filter(({ about }) => about === 'restore')
  assert.match((await warnings())[0]?.says ?? '', /trusted again/)
  await confirmRestore(place('plain'))
  assert.deepEqual(await warnings(), [])
})
