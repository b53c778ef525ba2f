// What "myelin connect" stores about the network, and the settings that the agent gets from it.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { folderOf } from '@myelin/fixtures/assistants/assistants-scene'
import { loadConfiguration } from '@myelin/node'
import { hostHome } from '../../src/feature/client/host-home.ts'
import {
  changeHostNetwork,
  hostSettings,
  setHostReach,
} from '../../src/feature/client/host-network.ts'

const peer = '/ip4/192.0.2.1/tcp/4001/p2p/12D3KooWGRUvTeTRWUsuzBYDuqzcPBBPzwR8e4vKqgGDv4Yyvazs'

function machine(t: TestContext) {
  const folder = folderOf(t)
  const stopped: string[] = []
  const host = { userFolder: () => folder, stopAgent: async (home: string) => stopped.push(home) }
  const settings = async () => {
    const loaded = loadConfiguration({ flags: await hostSettings(hostHome(host), host) })
    assert.ok(loaded.ok)
    return loaded.value
  }
  return { host, stopped, settings }
}

test('a running agent is stopped only for a change of its settings', async (t) => {
  const { host, stopped } = machine(t)
  await setHostReach(host, 'network')
  assert.equal(stopped.length, 0)
  await changeHostNetwork(host, { peers: [peer] })
  await changeHostNetwork(host, { peers: [peer] })
  assert.deepEqual(stopped, [hostHome(host)])
})

test('a peer is called without being trusted, and rests while the agent serves one machine', async (t) => {
  const { host, settings } = machine(t)
  await changeHostNetwork(host, { peers: [peer], listen: ['/ip4/192.0.2.2/tcp/4001'] })
  const open = await settings()
  assert.deepEqual([open.peers, open.discovery.bootstrap, open.keepsPorts], [[], [peer], true])
  await setHostReach(host, 'machine')
  const { listen, discovery } = await settings()
  assert.deepEqual(listen, ['/ip4/127.0.0.1/tcp/0'])
  assert.deepEqual([discovery.use, discovery.bootstrap], [['static', 'gossip'], []])
  await setHostReach(host, 'network')
  assert.deepEqual(await settings(), open)
  assert.deepEqual(await hostSettings(join(host.userFolder(), 'agents/1'), host), {})
})

test('a damaged file does not open the machine to the network', async (t) => {
  const { host, settings } = machine(t)
  await setHostReach(host, 'machine')
  for (const text of ['', '{}', 'null', '{"reach":"machine","peers":1}']) {
    writeFileSync(join(hostHome(host), 'network.json'), text)
    await assert.rejects(settings(), { code: 'CLI_HOME' })
  }
})
