// When the feature opens, and that its addresses reach it although its transport is asked last.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { defineFeature } from '@myelin/feature'
import { htx as feature } from '@myelin/htx/feature'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'

const isOpen = (agent: NodeAgent) =>
  agent.features.list().some(({ name, isOpen }) => name === 'htx' && isOpen)

test('HTX stays closed until it is used', async () => {
  await using agent = await createAgent()
  assert.equal(isOpen(agent), false)
  assert.equal((await agent.network.htx.keys()).length, 1)
  assert.equal(isOpen(agent), true)
})

test('createAgent refuses settings of HTX that cannot work', async () => {
  const wrong: CreateAgentOptions['htx'][] = [
    { acme: 'https://localhost/directory' },
    { templateFile: join(import.meta.dirname, 'missing.json') },
    { templateFile: import.meta.filename },
    { carriers: 'header' },
  ]
  for (const htx of wrong)
    await assert.rejects(createAgent({ htx } as CreateAgentOptions), { code: 'NODE_CONFIGURATION' })
})

test('no transport of the agent takes an address of HTX', async () => {
  const taken: string[] = []
  const probe = defineFeature({ name: 'probe', open: ({ fabric }) => ({ fabric }) })
  await using agent = await createAgent({ libp2p: { isOn: true, listen: [] }, features: [probe] })
  const { fabric } = await agent.features.open(probe)
  await using other = await createAgent()
  const htx = await agent.features.open(feature)
  const transport = await htx.transport()
  transport.listen = async (address: string) => {
    taken.push(address)
    throw new Error('not for this test')
  }
  const { code } = await htx.issue('other')
  const ways = ['tcp/1', 'tcp/1/tls', 'tcp/1/ws', 'tcp/1/wss', 'tcp/1/tls/ws', 'udp/1/quic-v1']
  for (const host of ['/ip4/127.0.0.1', '/ip6/::1', '/dns/localhost'])
    for (const way of ways)
      for (const end of ['', `/${code}`, `/${code}/p2p/${other.id}`]) {
        const address = `${host}/${way}/htx${end}`
        await assert.rejects(fabric.listen(address))
        assert.equal(taken.pop(), address)
      }
})
