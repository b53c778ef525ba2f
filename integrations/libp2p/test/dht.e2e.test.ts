// The DHT with more nodes than one bucket holds: bootstrap, lookup, the table, values, and nodes that go.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, test } from 'node:test'
import { Worker } from 'node:worker_threads'
import type { SingleKadDHT } from '@libp2p/kad-dht'
import { systemClock as clock, systemRandom as random } from '@myelin/base/system'
import { AgentKeys, createPeerRecord } from '@myelin/identity'
import type { P2PNode } from '@myelin/libp2p'
import { eventually, verifies } from '@myelin/testkit'
import { agentRecordKey } from '../src/agent-records.ts'
import { openNode } from './nodes.ts'

verifies('R038', 'R273', 'R274')

const network = new Worker(new URL('./dht-network.ts', import.meta.url))
const [bootstrap] = (await once(network, 'message')) as [string]
const config = { relay: false, bootstrap: [bootstrap] }
const nodes = await Promise.all([openNode(config), openNode(config)])
const [writer, reader] = nodes
after(async () => {
  await Promise.all(nodes.map((node) => node[Symbol.asyncDispose]()))
  await network.terminate()
})

const tableOf = ({ swarm }: P2PNode) => (swarm.services.dht as SingleKadDHT).routingTable
const keys = AgentKeys.generate(random)
const key = agentRecordKey(keys.agent)
const { publicKey: staticKey } = keys.staticKey
const write = (sequence: number) =>
  createPeerRecord(keys, { sequence, nowMs: clock.wallMs(), staticKey }).encoded
const read = async ({ swarm }: P2PNode) => new Uint8Array(await swarm.contentRouting.get(key))

test('whoever knows one node soon has a full table', async () => {
  assert.equal(writer.swarm.services.dht.k, 20)
  await eventually(() => tableOf(writer).size >= 20, { what: 'the table' })
})

test('a node is found by its id', async () => {
  assert.equal((await writer.dial(reader.agent)).peer, reader.agent)
})

test('a newcomer enters the tables of others', async () => {
  const before = tableOf(reader).size
  await using _newcomer = await openNode({ ...config, bootstrap: reader.addresses })
  await eventually(() => tableOf(reader).size > before, { what: 'the newcomer' })
})

test('a record that one node writes is read by another, and gives way to a newer one', async () => {
  for (const record of [write(1), write(2)]) {
    await writer.swarm.contentRouting.put(key, record)
    assert.deepEqual(await read(reader), record)
  }
})

test('a record outlives a quarter of the nodes', async () => {
  const before = await read(writer)
  network.postMessage(5)
  await once(network, 'message')
  assert.deepEqual(await read(reader), before)
})
