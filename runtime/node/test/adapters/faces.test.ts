import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { type AgentId, MeshKey } from '@myelin/identity'
import { createAgent } from '@myelin/node'
import {
  AgentFabric,
  DiscoveryMethod,
  Encryption,
  MessageType,
  NeuralCommBuilder,
  Transport,
} from '@myelin/node/faces'
import { verifies } from '@myelin/testkit'

const bytes = (text: string) => new TextEncoder().encode(text)
const text = (payload: unknown) => new TextDecoder().decode(payload as Uint8Array)

test('the builder makes agents that send messages, answer and read a stream', async () => {
  verifies('R049', 'R050', 'R077')
  await using comm = await new NeuralCommBuilder()
    .transport(Transport.Tcp)
    .encryption(Encryption.ChaCha20Poly1305)
    .discovery()
    .maxConnections(1000)
    .build()
  await using other = await new NeuralCommBuilder().encryption(Encryption.Aes256Gcm).build()
  await assert.rejects(
    other.agent.join(await comm.agent.invite({ roles: ['member'] }), { roles: ['member'] }),
    /suite/i,
  )
  await using worker = await new NeuralCommBuilder().encryption().build()
  await worker.agent.join(await comm.agent.invite({ roles: ['member'] }), {
    roles: ['member'],
  })
  assert.match(worker.agent.peers()[0]?.security ?? '', /chacha20-poly1305/)

  const seen: string[] = []
  const reading = (async () => {
    for await (const message of comm.messageStream()) {
      seen.push(message.messageType)
      if (message.messageType === MessageType.Data) message.reply(bytes('done'))
      if (seen.length === 2) break
    }
  })()
  const status = { state: 'ready' } as const
  const confirmed = await worker.sendMessage(comm.agent.id, MessageType.StatusUpdate, status)
  assert.equal(confirmed.kind, 'response')
  const answer = await worker.sendMessage(comm.agent.id, MessageType.Data, bytes('work'))
  assert.equal(text(answer.payload), 'done')
  await reading
  assert.deepEqual(seen, ['status-update', 'data'])
  await assert.rejects(worker.sendMessage(comm.agent.id, MessageType.Data, bytes('more')), {
    code: 'FABRIC_NO_HANDLER',
  })
})

test('two communication layers that only know how to look find each other', async () => {
  verifies('R048')
  const key = MeshKey.generate(systemRandom).toText()
  const build = () =>
    new NeuralCommBuilder()
      .options({ mesh: { key }, udp: { multicastInterface: '127.0.0.1' } })
      .transport(Transport.Quic)
      .encryption(Encryption.ChaCha20Poly1305)
      .discovery(DiscoveryMethod.MDns)
      .maxConnections(1000)
      .build()
  await using one = await build()
  one.agent.handle(MessageType.TaskAssignment, ({ payload }) => payload)
  const found = Promise.withResolvers<AgentId>()
  await using other = await build()
  using _watching = other.agent.network.discovery.watch(({ found: { agent } }) =>
    found.resolve(agent),
  )
  const [already] = other.agent.network.discovery.snapshot().agents
  const target = already?.agent ?? (await found.promise)
  assert.equal(target, one.agent.id)
  const task = { taskId: '1', kind: 'add', round: 1, parameters: {}, body: bytes('2 + 2') }
  const answer = await other.sendMessage(target, MessageType.TaskAssignment, task)
  assert.deepEqual(answer.payload, task)
  assert.equal(other.agent.configuration.limits.sessionsMax, 1000)
})

test('the distributed table and datagrams are one call each', { tags: ['slow'] }, async () => {
  verifies('R048')
  await using layer = await new NeuralCommBuilder()
    .options({ mesh: { key: MeshKey.generate(systemRandom).toText() } })
    .transport(Transport.Tcp, Transport.Udp)
    .discovery(DiscoveryMethod.Dht)
    .build()
  assert.ok(layer.agent.network.libp2p)
  assert.equal(layer.agent.udp.addresses.length, 1)
})

test('every transport by its name carries messages', async () => {
  verifies('R048')
  for (const address of [Transport.Tcp, Transport.Quic, Transport.WebSocket, Transport.Ipc]) {
    await using comm = await new NeuralCommBuilder().transport(address).build()
    comm.agent.handle(MessageType.Data, ({ payload }) => payload)
    await using other = await new NeuralCommBuilder().transport(Transport.Ipc).build()
    await other.agent.join(await comm.agent.invite({ roles: ['member'] }), {
      roles: ['member'],
    })
    const answer = await other.sendMessage(comm.agent.id, MessageType.Data, bytes(address))
    assert.equal(text(answer.payload), address)
  }
})

test('one call takes a session, mail while the peer is away, and a session again', async (t) => {
  verifies('R230', 'R295')
  const home = mkdtempSync(join(tmpdir(), 'myelin-faces-'))
  t.after(() => rmSync(home, { recursive: true }))
  const seen: string[] = []
  const open = async () => {
    const agent = await createAgent({ home, listen: ['/memory/faces'] })
    const fabric = new AgentFabric(agent)
    fabric.handle('twin.message', ({ payload, metadata }) => {
      seen.push(`${text(payload)} ${metadata.action}`)
      return bytes('synced')
    })
    return fabric
  }
  let twin = await open()
  await using agent = await createAgent()
  const fabric = new AgentFabric(agent)
  await agent.join(await twin.agent.invite({ roles: ['member'] }), { roles: ['member'] })
  const say = (word: string) => {
    const message = {
      messageType: 'twin.message',
      payload: bytes(word),
      metadata: { action: 'sync' },
    }
    return fabric.sendMessage(twin.nodeId, message)
  }
  const answer = await say('one')
  assert.deepEqual([answer.transport, text(answer.payload)], ['rpc', 'synced'])
  await twin.agent.close()
  assert.equal((await say('two')).transport, 'mail')
  twin = await open()
  await fabric.agent.connect(twin.nodeId)
  await fabric.sendMessage(
    twin.nodeId,
    { messageType: 'twin.message', payload: bytes('three') },
    { transport: 'mail', isConfirmed: true },
  )
  assert.equal((await say('four')).transport, 'rpc')
  assert.deepEqual(seen, ['one sync', 'two sync', 'three undefined', 'four sync'])
  assert.ok((await fabric.ping(twin.nodeId)) >= 0)

  const group = await fabric.groups.create('night shift')
  assert.ok(await group.alert('critical', 'the door is open'))
  const ballot = await group.ballots.propose('open the window?')
  await group.ballots.vote(ballot.proposal.id, 'yes')
  await twin.agent.close()
})
