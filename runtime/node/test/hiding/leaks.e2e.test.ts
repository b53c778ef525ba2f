// The test for leaks on machines of their own, where an observer records the network.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { networkWorld } from '@myelin/fixtures/hiding/network-world'
import { findLeaks, names } from '@myelin/fixtures/hiding/scenario'
import { findSecret, formsOf } from '@myelin/fixtures/hiding/search'
import { until } from '@myelin/fixtures/hiding/world'
import { skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import type { AgentId } from '@myelin/identity'
import { skipWithoutTool } from '@myelin/testkit'

const skip =
  skipWithoutNamespaces ||
  (['redis-server', 'openssl', 'python3'].map(skipWithoutTool).find(Boolean) ?? false)
const slow = { skip, tags: ['slow'] }

test('in a network, no third party or observer gets what is hidden', slow, async () => {
  await using world = await networkWorld(names, true)
  assert.deepEqual(await findLeaks(world), [])
  const seen = new Set((await world.published()).map(({ where }) => where))
  for (const carrier of ['the broker', 'multicast DNS', 'the radio'])
    assert.ok(seen.has(carrier), carrier)
})

/** Two members and their hub talk, while each restarts. Returns what an observer has seen that is no visit to the site. */
async function besideSite(isRequired: boolean) {
  const members = ['ann', 'bob']
  await using world = await networkWorld(['hub', ...members], false)
  const common = { htx: { isRequired }, dtn: { isOn: true } }
  const site = { ...common, tls: world.tls, listen: [`/ip4/${world.hostOf('hub')}/tcp/443/htx`] }
  const hub = await world.start('hub', { ...site, relay: { isOn: true } })
  const peers = hub.addresses.slice(0, 1)
  const start = (name: string) =>
    world.start(
      name,
      name === 'hub'
        ? { ...site, relay: { isOn: true } }
        : { ...common, peers, relay: { use: peers } },
    )
  const ids: AgentId[] = [hub.id]
  for (const name of members) ids.push((await start(name)).id)
  for (const restarted of isRequired ? [[], ['hub'], ['ann'], ['hub', ...members]] : [[]]) {
    for (const name of restarted) await world.ask(name, 'stop')
    for (const name of restarted) await start(name)
    const text = `after ${restarted.length} restarts of ${restarted}`
    for (const name of ['hub', ...members])
      await until(
        world,
        `${name} sees the others`,
        async () => (await world.ask(name, 'members')) === 2,
      )
    await world.ask('ann', 'mail', { to: ids[2] as AgentId, text })
    await until(world, text, async () => (await world.ask('bob', 'received')).includes(text))
    assert.equal(await world.ask('bob', 'request', ids[1] as AgentId), 'data')
    // Holes are punched a moment after a session has begun in a tunnel.
    await world.sleep(3000)
  }
  const packets = world.packets()
  const visits = packets.filter(({ protocol, ports }) => protocol === 'tcp' && ports.includes(443))
  assert.ok(visits.length > 0)
  const observer = [{ name: 'an observer', observations: await world.published() }]
  const code = /\/htx\/([\w-]+)/.exec(peers.join())?.[1] as string
  assert.deepEqual(findSecret('the code', [code], observer), [])
  return {
    others: packets.length - visits.length,
    ids: findSecret('an id', ids.flatMap(formsOf), observer),
  }
}

test(
  'with htx.isRequired, every packet is part of a visit to the site, also after restarts',
  slow,
  async () => {
    assert.deepEqual(await besideSite(true), { others: 0, ids: [] })
  },
)

test(
  'without htx.isRequired, the observer sees other packets and ids, but not the code',
  slow,
  async () => {
    const { others, ids } = await besideSite(false)
    assert.ok(others > 0 && ids.length > 0)
  },
)
