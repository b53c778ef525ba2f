import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sleep } from '@myelin/base'
import { createAgent } from '@myelin/node'
import { Simulation } from '@myelin/testkit'

test('a member that cannot be called stays within reach of changes through quiet hours', async () => {
  const simulation = new Simulation({ seed: 1 })
  const start = (name: string, listen: string[]) =>
    createAgent({ ...simulation.host(name).ports, name, listen })
  const story = async () => {
    const { clock } = simulation.host('alice').ports
    await using alice = await start('alice', ['/memory/alice.1'])
    await using bob = await start('bob', [])
    await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
    const vault = await alice.vault.open('notes')
    await vault.permit(bob.id, [{ may: ['read'] }])
    const copy = await bob.vault.join('notes', { from: alice.id })
    for (let minutes = 0; minutes < 300; minutes += 1) {
      await sleep(clock, 60_000)
      assert.ok(alice.peers().length > 0, `it cannot be reached after ${minutes} minutes`)
    }
    const changed = copy.changes().next()
    await vault.set('news', 'late')
    assert.equal((await changed).value?.value, 'late')
  }
  await simulation.complete(story(), 86_400_000, 'the story')
})
