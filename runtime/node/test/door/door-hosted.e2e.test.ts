// Programs attach to an agent of `createAgent` that has `control`.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempDisposableSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { doorPath } from '@myelin/door/socket'
import { dialDoor } from '@myelin/fixtures/agents/door-client'
import { attempt, calling, listening } from '@myelin/fixtures/agents/door-world'
import { eventually } from '@myelin/testkit'
import { jsonType } from '@myelin/wire'
import { attachAgent, createAgent } from '../../src/index.ts'

const newHome = () => mkdtempDisposableSync(join(tmpdir(), 'myelin-'))
const host = (home: string) =>
  createAgent({ name: 'office', home, control: true, listen: ['/ip4/127.0.0.1/tcp/0'] })

test('a program shares the agent, and does not own it', async () => {
  using home = newHome()
  await using office = await host(home.path)
  await using attached = await attachAgent({ home: home.path })
  assert.equal(attached.id, office.id)
  const program = dialDoor(doorPath(home.path))
  await program.outcome()
  assert.equal(await attempt(program, calling('invite')), 'NODE_DOOR_FORBIDDEN')
})

test('an attached program answers during the drain, and returns after a restart', async () => {
  using home = newHome()
  await using first = await host(home.path)
  await using peer = await listening('peer')
  await peer.join(await first.invite({ roles: ['member'] }), { roles: ['member'] })
  await using attached = await attachAgent({ socket: doorPath(home.path) })
  const started = Promise.withResolvers<void>()
  const received: unknown[] = []
  await attached.topics.subscribe('news', ({ payload }) => void received.push(payload)).ready
  await attached.handle('json', async ({ signal }) => {
    started.resolve()
    await new Promise((resolve) => signal.addEventListener('abort', resolve))
    return 'last words'
  }).ready
  const answer = peer.request('office', 'json', 1)
  await started.promise
  await first.close()
  assert.equal((await answer).payload, 'last words')
  assert.equal(existsSync(doorPath(home.path)), false)

  await using second = await host(home.path)
  const options = { type: 'json', ifUnheard: 'ignore' } as const
  await eventually(async () => (await second.topics.publish('news', 7, options)).delivered === 1)
  await eventually(() => received[0] === 7)
})

test('the hosting program can register a type that an attached program has named first', async () => {
  using home = newHome()
  await using office = await host(home.path)
  await using attached = await attachAgent({ socket: doorPath(home.path) })
  attached.types.register(jsonType({ name: 'sum' }))
  await attached.handle<number[]>('sum', ({ payload }) => payload.length).ready
  office.types.register(jsonType({ name: 'sum' }))
  assert.equal((await office.request('office', 'sum', [1, 2])).payload, 2)
  assert.throws(() => office.types.register(jsonType({ name: 'sum' })))
})

test('a program that never disconnects does not keep the hosting process alive', async (t) => {
  using home = newHome()
  const source = `
    import { createAgent } from ${JSON.stringify(import.meta.resolve('../../src/index.ts'))}
    await using agent = await createAgent({ home: process.argv[1], control: true })
    console.log('ready')
    for await (const _ of process.stdin);`
  const words = ['--conditions=@myelin/source', '--input-type=module', '-e', source, home.path]
  const child = spawn(process.execPath, words, { stdio: ['pipe', 'pipe', 'inherit'] })
  t.after(() => child.kill())
  await once(child.stdout, 'data')
  const socket = connect({ path: doorPath(home.path), allowHalfOpen: true }).on('error', () => {})
  t.after(() => socket.destroy())
  await using _attached = await attachAgent({ socket: doorPath(home.path) })
  child.stdin.end()
  assert.deepEqual(await once(child, 'exit'), [0, null])
})
