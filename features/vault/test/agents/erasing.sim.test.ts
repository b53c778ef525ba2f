import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sleep } from '@myelin/base'
import { createAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

test('a member erases what a checkpoint names within minutes, without being asked', async () => {
  const simulation = new Simulation({ seed: 1 })
  const start = (name: string, listen: string[]) =>
    createAgent({ ...simulation.host(name).ports, name, listen })
  const story = async () => {
    await using alice = await start('alice', ['/memory/alice.1'])
    await using bob = await start('bob', [])
    await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
    const vault = await alice.vault.open('notes')
    await vault.permit(bob.id, [{ may: ['read'] }])
    const copy = await bob.vault.join('notes', { from: alice.id })
    const storedKeys = () => copy.replica.entries.changesIn(1, copy.size).map(({ key }) => key)
    await vault.set('token', 'secret')
    await vault.delete('token')
    await vault.clean(0)
    await vault.sync()
    assert.ok(storedKeys().includes('token'))
    await sleep(simulation.host('bob').ports.clock, 120_000)
    assert.deepEqual(storedKeys(), [])
  }
  await simulation.complete(story(), 3_600_000, 'the story')
})
