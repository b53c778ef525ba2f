// The callers of dark domains across restores and removals, and the health and end of domains.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import { darkDomains } from '@myelin/dark/feature'
import { hiddenSwarm } from '@myelin/fixtures/agents/hidden-swarm'
import { folderOf } from '@myelin/fixtures/folders'
import {
  confirmRestore,
  createAgent,
  createAgentForTask,
  localControl,
  restoreFolder,
  saveFolder,
} from '@myelin/node'

const slow = { tags: ['slow'] }
const office = { name: 'office', isPrivate: true }

test(
  'a restore lets no caller in until the owner confirms it, and repeats no key',
  slow,
  async (t) => {
    const root = folderOf(t)
    const [home, from, folder] = [join(root, 'home'), join(root, 'saved'), join(root, 'again')]
    const first = await createAgent({ home })
    const before = await first.network.dark.open(office)
    const [bob, eva] = await Promise.all([before.invite('bob'), before.invite('eva')])
    await saveFolder({ folder: home, target: from })
    const cem = await before.invite('cem')
    await Promise.all([before.revoke('eva'), before.revoke('cem')])
    assert.deepEqual(before.callers, ['bob'])
    await first.close()
    const { todo } = await restoreFolder({ from, folder })
    await confirmRestore(folder)
    assert.match(todo.join(), /bob, eva.*myelin dark confirm office CALLER/)
    await using agent = await createAgent({ home: folder })
    await using control = localControl({ agent, clock: systemClock })
    const confirmed = await control.call('dark-confirm', { name: 'office', caller: 'bob' })
    assert.deepEqual(confirmed, { callers: ['bob'], held: ['eva'] })
    const domain = await agent.network.dark.open({ name: 'office' })
    const held = async () => (await agent.health()).lines.some(({ check }) => check === 'callers')
    assert.equal(await held(), true)
    assert.equal(await domain.invite('bob'), bob)
    assert.notEqual(await domain.invite('cem'), cem)
    assert.notEqual(await domain.invite('eva'), eva)
    assert.equal(await held(), false)
  },
)

test('one process carries a domain, and an end deletes all', slow, async (t) => {
  const home = folderOf(t)
  await using agent = await createAgent({ home })
  await agent.network.dark.open(office)
  await using second = await createAgentForTask({ home })
  await assert.rejects(second.network.dark.open(office), { code: 'NODE_FEATURE' })
  await assert.rejects(second.features.end(darkDomains), { code: 'NODE_FEATURE' })
  await agent.features.end(darkDomains)
  assert.deepEqual([agent.network.dark.domains, existsSync(join(home, 'dark'))], [[], false])
  await agent.network.dark.open(office)
})

test('a removal revokes the key of that name, also in a domain that is closed', slow, async (t) => {
  const home = folderOf(t)
  await using bob = await createAgent({ name: 'bob' })
  const first = await createAgent({ home })
  const entry = { agent: bob.id, name: 'bob', roles: ['member'], addedMs: 0 }
  await first.trust.add({ ...entry, source: 'manual' })
  const before = await first.network.dark.open(office)
  for (const caller of ['bob', 'eva']) await before.invite(caller)
  await first.close()
  await using agent = await createAgent({ home })
  await using control = localControl({ agent, clock: systemClock })
  const { ended } = await control.call('trust-remove', { agent: 'bob' })
  assert.deepEqual(ended, [{ kind: 'dark domain', name: 'office' }])
  assert.deepEqual((await agent.network.dark.open(office)).callers, ['eva'])
})

test('the health of a carrier has its domains and the troubles of their agents', slow, async () => {
  const { agent, agents, complete, simulation } = await hiddenSwarm(1)
  const fay = agent('fay')
  const shop = await complete(fay.network.dark.open({ name: 'shop' }), 'the domain')
  const states = async () => {
    const { lines } = await complete(fay.health(), 'the report')
    assert.ok(!JSON.stringify(lines).includes(shop.address))
    return lines.filter(({ about }) => about === 'dark').map((one) => `${one.check} ${one.state}`)
  }
  assert.deepEqual(await states(), ['domain ok', 'anonymity ok'])
  const lost = shop.agent.mail.send(agent('ann').id, 'data', Uint8Array.of(1), { ttlMs: 1000 })
  lost.catch(() => {})
  for (const other of agents.values()) if (other !== fay) await complete(other.close(), 'the end')
  await simulation.until(() => false, 60_000)
  const [own, inner] = await states()
  assert.deepEqual([own, inner?.split(' ')[0]], ['domain fault', 'domain-agent'])
})
