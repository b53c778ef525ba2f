// Programs that attach to the agent of `myelin up`, across its starts and ends.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempDisposableSync, realpathSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { attachAgent, createAgent, jsonType } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const slow = { tags: ['slow'] }
const loopback = '/ip4/127.0.0.1/tcp/0'

/** A user with an empty folder, whose variables this process has meanwhile. */
function openUser() {
  const opened = new AsyncDisposableStack()
  const cwd = realpathSync(opened.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-attach-'))).path)
  const environment = {
    XDG_DATA_HOME: join(cwd, 'data'),
    MYELIN_UDP__MULTICAST_INTERFACE: '127.0.0.1',
    MYELIN_COMMAND: [commandProgram, ...commandWords].join(' '),
  }
  const { env } = process
  process.env = { ...env, ...environment }
  opened.defer(() => {
    process.env = env
  })
  const { MYELIN_COMMAND: _, ...own } = environment
  const run = (...words: string[]) => runMyelin(words, { cwd, environment: own })
  const up = async (...words: string[]) => {
    const agent = opened.use(
      startMyelin(['up', '--listen', loopback, ...words], { cwd, environment: own }),
    )
    await agent.line(/^address /)
    return agent
  }
  return { cwd, run, up, [Symbol.asyncDispose]: () => opened.disposeAsync() }
}

test('door --find names the agent that commands mean, or says how to start one', slow, async () => {
  await using user = openUser()
  const { cwd, run, up } = user
  const find = async () => JSON.parse((await run('door', '--find', '--json')).stdout)
  assert.match((await find()).error.message, /myelin init.*myelin up --mesh/)
  await up('--mesh', '--name', 'machine')
  assert.ok((await find()).socket.startsWith(join(cwd, 'data')))
  await run('init', '--name', 'folder')
  await assert.rejects(attachAgent({ home: cwd }), {
    code: 'NODE_DAEMON_ABSENT',
    message: /myelin up --home/,
  })
  await up()
  assert.equal((await find()).socket, join(cwd, '.myelin', 'door.sock'))
  await using agent = await attachAgent({ home: cwd })
  assert.equal(agent.name, 'folder')
  assert.equal((await run('door', '--find', '--only-type', 'task')).code, 2)
})

for (const signal of ['SIGKILL', 'SIGTERM'] as const)
  test(
    `a program waits for its agent, and goes on after ${signal} and a new start`,
    slow,
    async () => {
      await using user = openUser()
      const { cwd, run, up } = user
      await run('init', '--name', 'bob')
      const attaching = attachAgent({ home: cwd, waitMs: Infinity })
      const first = await up('--set', 'shutdown.drainMs=100')
      await using bob = await attaching
      await using alice = await createAgent({ name: 'alice', listen: [loopback] })
      assert.equal(
        (await run('join', await alice.invite({ roles: ['member'] }), '--role', 'member')).code,
        0,
      )
      for (const one of [alice, bob]) one.types.register(jsonType({ name: 'task' }))

      bob.handle('task', () => 'handled')
      const heard: unknown[] = []
      await bob.topics.subscribe('news', ({ payload }) => heard.push(payload)).ready
      using inbox = bob.mail.inbox()
      const mail = inbox.next()
      bob.jobs.work('story', async function* ({ attempt, signal }) {
        yield 'once'
        if (attempt === 1) await once(signal, 'abort')
        yield 'upon'
        return attempt
      })
      const job = await bob.jobs.submit('story')
      const [result, parts] = [job.result(), job.parts()]
      assert.equal((await parts.next()).value, 'once')
      let asked = 0
      alice.handle('task', async ({ signal: lost }) => {
        asked += 1
        first.kill(signal)
        await once(lost, 'abort')
        throw lost.reason
      })
      await assert.rejects(
        bob.request('alice', 'task', 1),
        signal === 'SIGKILL' ? { code: 'NODE_DOOR_CLOSED' } : Error,
      )
      await first.exit

      await up()
      assert.deepEqual([await result, await Array.fromAsync(parts)], [2, ['upon']])
      await bob.send('alice', 'json', 0)
      assert.equal((await alice.request(bob.id, 'task', 1)).payload, 'handled')
      await alice.mail.send(bob.id, 'json', 'mailed')
      assert.equal((await mail)?.payload, 'mailed')
      await alice.topics.publish('news', 'published', { type: 'task' })
      await eventually(() => heard.length > 0)
      assert.deepEqual([heard, asked], [['published'], 1])
    },
  )
