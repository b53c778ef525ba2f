// The homes in the user's data folder: a name keeps its own, and their sockets work in deep folders.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { socketPath } from '@myelin/transport/socket-path'
import { takeUserHome } from '../../../daemon/src/service/user-agents.ts'

function dataFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-user-'))
  t.after(() => rmSync(folder, { recursive: true, force: true }))
  process.env.XDG_DATA_HOME = folder
  return join(folder, 'myelin', 'agents')
}

async function numberOf(name?: string): Promise<number> {
  await using home = await takeUserHome(name)
  return home.number
}

test('a name keeps its home in any order, and runs once', async (t) => {
  dataFolder(t)
  const numbers = []
  for (const name of ['bob', 'alice', undefined, 'alice', 'cem', 'bob', undefined])
    numbers.push(await numberOf(name))
  assert.deepEqual(numbers, [1, 2, 3, 2, 4, 1, 3])
  const both = await Promise.allSettled([takeUserHome('dia'), takeUserHome('dia')])
  for (const one of both) if (one.status === 'fulfilled') await one.value[Symbol.asyncDispose]()
  assert.deepEqual(
    both.map((one) => (one.status === 'fulfilled' ? one.value.number : one.reason.code)).sort(),
    [5, 'NODE_DAEMON_RUNS'],
  )
})

test('a home that records no name goes to the first name, and not to a start without one', async (t) => {
  const home = join(dataFolder(t), '1')
  mkdirSync(home, { recursive: true })
  writeFileSync(join(home, 'agent.key'), '')
  assert.deepEqual([await numberOf(), await numberOf('bob'), await numberOf('alice')], [1, 1, 2])
})

test('without /proc, a deep home gets a link in a folder that only this user can enter', {
  skip: process.platform === 'win32',
}, (t) => {
  const home = join(dataFolder(t), 'd'.repeat(120))
  mkdirSync(home, { recursive: true })
  const link = dirname(socketPath(home, 'door.sock', 'darwin'))
  assert.equal(realpathSync(link), realpathSync(home))
  assert.equal(statSync(dirname(link)).mode & 0o777, 0o700)
})
