// What only an attached program meets: restarts of its agent, a missing `await`, and missing members.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { inspect } from 'node:util'
import { silentLogger as logger } from '@myelin/base'
import {
  type AttachedAgent,
  attachAgent,
  type CommonAgent,
  createAgent,
  type NodeAgent,
} from '@myelin/node'
import { eventually, freePort } from '@myelin/testkit'
import { codeOf } from './both-ways.ts'

type State = 'vault' | 'cluster' | 'claims' | 'groups'
/** It compiles only if both kinds of agents have the common members. */
export const asCommon = (agent: NodeAgent | AttachedAgent): Pick<CommonAgent, State> => agent

const bytes = (...values: number[]) => Uint8Array.from(values)
const limit = { timeout: 60_000 }

async function office() {
  const opened = new AsyncDisposableStack()
  const home = opened.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-'))).path
  const listen = [`/ip4/127.0.0.1/tcp/${await freePort()}`]
  const start = async (control: boolean) =>
    opened.use(await createAgent({ name: 'office', home, listen, logger, control }))
  const scene = {
    home,
    owner: await start(true),
    agent: opened.use(await attachAgent({ home, logger })),
    /** `meanwhile` runs at an agent that programs cannot reach. */
    restart: async (meanwhile?: (owner: NodeAgent) => Promise<unknown>) => {
      await scene.owner.close()
      if (meanwhile !== undefined) {
        await using unreachable = await start(false)
        await meanwhile(unreachable)
      }
      scene.owner = await start(true)
    },
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  }
  return scene
}

test(
  'a watch of a vault goes on after a restart, and an open transaction fails',
  limit,
  async () => {
    await using scene = await office()
    const vault = await scene.agent.vault.create('notes')
    await vault.set('before', 0)
    const changes = vault.changes()
    const first = changes.next()
    const failure = await codeOf(() =>
      vault.transaction(async (transaction) => {
        await transaction.get('missed')
        await scene.restart(async (owner) => (await owner.vault.get('notes')).set('missed', 1))
        transaction.set('missed', 'stale')
      }),
    )
    assert.equal(failure, 'NODE_DOOR_CLOSED')
    assert.equal((await first).value.key, 'missed')
    await scene.restart()
    await vault.set('after', 2)
    assert.equal((await changes.next()).value.key, 'after')
    assert.equal(await vault.get('missed'), 1)
    const waiting = changes.next()
    await scene.agent.close()
    assert.equal((await waiting).done, true)
  },
)

test(
  'a restart loses a lock, and restores the callbacks and watches of a cluster',
  limit,
  async () => {
    await using scene = await office()
    const { cluster } = scene.agent
    await scene.owner.cluster.start([scene.owner.id])
    await cluster.put('deleted', bytes(1))
    const keys = new Set<string>()
    using _watch = cluster.watch((event) => event.kind === 'value' && keys.add(event.key))
    using _verdicts = cluster.judge('deploy', () => true)
    const changes = cluster.changes({ prefix: 'new' })
    await using lock = await cluster.lock('door', { ttlMs: 600_000 })
    await scene.restart(async (owner) => {
      assert.equal(lock.signal.reason?.code, 'NODE_CLUSTER')
      await owner.cluster.delete('deleted')
      await owner.cluster.put('new', bytes(2))
    })
    for await (const { kind, key } of changes) if (kind === 'set' && key === 'new') break
    await eventually(() => keys.has('deleted') && keys.has('new'))
    assert.equal((await cluster.propose('deploy', bytes())).outcome, 'accepted')
  },
)

test('a lock is lost within its ttl when the agent hangs', {
  ...limit,
  skip: process.platform === 'win32',
}, async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-'))
  const program = `
    const { createAgent } = await import(${JSON.stringify(import.meta.resolve('@myelin/node'))})
    const agent = await createAgent({ home: process.argv[1], listen: ['/ip4/127.0.0.1/tcp/0'], control: true })
    await agent.cluster.start([agent.id])
    console.log('ready')`
  const words = [
    '--conditions=@myelin/source',
    '--input-type=module',
    '--eval',
    program,
    folder.path,
  ]
  await using opened = new AsyncDisposableStack()
  const child = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'ignore'] })
  const exited = once(child, 'exit')
  const end = async () => void (child.kill('SIGKILL') && (await exited))
  opened.defer(end)
  await once(child.stdout, 'data')
  const agent = opened.use(await attachAgent({ home: folder.path, logger }))
  opened.defer(end)
  const { signal } = await agent.cluster.lock('door', { ttlMs: 2000 })
  assert.equal(signal.aborted, false)
  child.kill('SIGSTOP')
  // The connection alone would count as lost only after 40 s.
  await once(signal, 'abort', { signal: AbortSignal.timeout(15_000) })
})

test(
  'a message of a group outlasts its reader, and loops and listeners outlast a restart',
  limit,
  async () => {
    await using scene = await office()
    await using peer = await createAgent({ name: 'peer', listen: ['/ip4/127.0.0.1/tcp/0'], logger })
    await peer.join(await scene.owner.invite({ roles: ['member'] }), { roles: ['member'] })
    const group = await scene.agent.groups.create('team', { suite: 1 })
    await group.invite(peer.id)
    await eventually(async () => (await peer.groups.invitations()).length > 0)
    const theirs = await peer.groups.join('team')
    await theirs.send('n', bytes(1))
    {
      await using leaving = await attachAgent({ home: scene.home, logger })
      await (await leaving.groups.open('team')).messages().next()
    }
    const events: string[] = []
    await scene.agent.groups.watch(({ kind }) => events.push(kind))
    group.ballots.watch(({ kind }) => events.push(kind))
    const messages = group.messages()
    assert.deepEqual((await messages.next()).value?.payload, bytes(1))
    await scene.restart(async (owner) => {
      await owner.connect(peer.addresses[0] as string)
      await theirs.send('n', bytes(2))
      await theirs.ballots.propose('Lunch?')
      await (await peer.groups.create('other', { suite: 1 })).invite(owner.id)
      await eventually(async () => (await owner.groups.invitations()).length > 0)
    })
    assert.deepEqual((await messages.next()).value?.payload, bytes(2))
    await eventually(() => events.length === 2)
    assert.deepEqual(events.toSorted(), ['invited', 'proposed'])
    await messages.return()
    assert.equal((await group.status()).unread, 1, 'the loop has not passed the second')
  },
)

test('a read without await throws when it is used, and stores nothing', limit, async () => {
  await using scene = await office()
  const vault = await scene.agent.vault.create('notes')
  const misuse = { code: 'NODE_DOOR', message: /write "await (vault|transaction)\.get/ }
  const read = vault.get('count') as never as number & number[]
  const uses = [
    () => read + 1,
    () => `${read}`,
    () => JSON.stringify({ read }),
    () => [...read],
    () => ({ ...(read as object) }),
    () => read.length,
  ]
  for (const use of uses) assert.throws(use, misuse)
  assert.match(inspect(read), /Promise/)
  await assert.rejects(vault.set('copy', { nested: [read] }), misuse)
  await assert.rejects(
    vault.transaction((transaction) => transaction.set('isFree', !transaction.get('owner'))),
    misuse,
  )
  assert.deepEqual([await read, await vault.keys()], [undefined, []])

  const warned = Promise.withResolvers<string>()
  const note = ({ message }: Error) => message.includes('vault.members') && warned.resolve(message)
  process.on('warning', note)
  void vault.members()
  await scene.agent.close()
  assert.match(await warned.promise, /write "await vault.members/)
  process.off('warning', note)
})

test('members that an attached program lacks say what to use instead', limit, async () => {
  await using scene = await office()
  const { vault, cluster, claims, groups } = scene.agent
  // @ts-expect-error Only the owner founds a cluster.
  await assert.rejects(cluster.start([]), {
    code: 'NODE_DOOR_FORBIDDEN',
    message: /myelin cluster start/,
  })
  // @ts-expect-error Only the owner deletes a copy.
  await assert.rejects(vault.forget('notes'), { code: 'NODE_DOOR_FORBIDDEN' })
  // @ts-expect-error It changes without an event.
  assert.throws(() => claims.isMember, /use await claims.status/)
  const [notes, group] = [await vault.create('notes'), await groups.create('team', { suite: 1 })]
  // @ts-expect-error It changes without an event.
  assert.throws(() => notes.lack, /await vault.status/)
  // @ts-expect-error It changes without an event.
  assert.throws(() => group.unread, /await group.status/)
})

test('a second program cannot read a retained topic without a name', limit, async () => {
  await using scene = await office()
  await using other = await attachAgent({ home: scene.home, logger })
  await scene.owner.topics.retain('orders')
  {
    using _first = await scene.agent.topics.inbox('orders')
    using _again = await scene.agent.topics.inbox('orders')
    for (const program of [other, scene.owner])
      await assert.rejects(program.topics.inbox('orders'), { code: 'TOPIC_INPUT' })
    for (const options of [{ name: 'shipping' }, { name: 'default' }, { deadLetters: true }])
      (await other.topics.inbox('orders', options))[Symbol.dispose]()
  }
  await scene.agent.topics.retained()
  using _successor = await other.topics.inbox('orders')
})

test('a program does not get its own mail after a restart of its agent', limit, async () => {
  await using scene = await office()
  await scene.agent.mail.send(scene.agent.id, 'json', 'task')
  using own = scene.agent.mail.inbox()
  await scene.restart()
  assert.equal(await own.next({ timeoutMs: 0 }), undefined)
  await using worker = await attachAgent({ home: scene.home, logger })
  assert.equal((await worker.mail.inbox().next())?.payload, 'task')
})
