import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { silentLogger } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { MeshKey } from '@myelin/identity'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { eventually, freePort, patientMs } from '@myelin/testkit'

const inMesh = {
  mesh: { isOn: true, key: MeshKey.generate(systemRandom).toText() },
  discovery: { use: ['static', 'gossip'] },
} as const

async function scene(options: CreateAgentOptions = {}, suffix = '') {
  const opened = new AsyncDisposableStack()
  const home = opened.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-'))).path
  const listen = [`/ip4/127.0.0.1/tcp/${await freePort()}${suffix}`]
  const start = async (more: CreateAgentOptions): Promise<NodeAgent> =>
    opened.use(await createAgent({ logger: silentLogger, ...options, ...more }))
  const startHub = () => start({ home, listen })
  const hub = await startHub()
  const peers = hub.addresses.slice(0, 1)
  return { hub, peers, start, startHub, [Symbol.asyncDispose]: () => opened.disposeAsync() }
}

const isConnected = (agent: NodeAgent) => () => agent.peers().length > 0

for (const [title, options, suffix] of [
  ['a member of a mesh', inMesh, ''],
  ['a member over WebSocket', inMesh, '/ws'],
  ['an agent without a mesh', {}, ''],
] as const)
  test(`${title} returns to its restarted hub`, async () => {
    await using world = await scene(options, suffix)
    const { hub, peers } = world
    const ann = await world.start({ peers })
    await hub.trust.add({ agent: ann.id, roles: ['member'], source: 'manual', addedMs: 0 })
    await ann.connect(hub.id)
    const isMember = ({ mesh }: NodeAgent, { id }: NodeAgent) =>
      mesh === undefined ||
      mesh.members().some(({ agent, state }) => agent === id && state === 'alive')
    await eventually(() => isMember(ann, hub) && isMember(hub, ann))
    await sleep(500)
    await hub.close()
    await sleep(2000)
    const again = await world.startHub()
    await eventually(() => isConnected(again)() && isMember(ann, again) && isMember(again, ann))
  })

test('a member finds a hub that was away when it started', async () => {
  await using world = await scene(inMesh)
  await world.hub.close()
  await world.start({ peers: world.peers })
  await sleep(2000)
  await eventually(isConnected(await world.startHub()))
})

test('an agent opens no session that its program has not opened, or has closed', async () => {
  await using world = await scene()
  const { hub, peers } = world
  const ann = await world.start({ peers })
  await hub.trust.add({ agent: ann.id, roles: ['member'], source: 'manual', addedMs: 0 })
  await sleep(700)
  assert.deepEqual(hub.peers(), [])
  await ann.connect(hub.id)
  await ann.disconnect(hub.id)
  await sleep(700)
  assert.deepEqual(hub.peers(), [])
})

test('a program without other work ends when its hub has gone', async () => {
  await using world = await scene()
  const { hub } = world
  hub.handle('json', () => void setTimeout(() => hub.close(), 100))
  const program = `
    import { createAgent } from '@myelin/node'
    const agent = await createAgent({ peers: [process.argv[1]] })
    await agent.send(await agent.join(process.argv[2]), 'json', 'close')`
  const words = ['--conditions=@myelin/source', '--input-type=module', '-e', program]
  await promisify(execFile)(process.execPath, [...words, ...world.peers, await hub.invite()], {
    cwd: import.meta.dirname,
    timeout: patientMs(20_000),
  })
})
