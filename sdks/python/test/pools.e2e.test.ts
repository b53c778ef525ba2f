// Pools across languages: workers in Python with a caller in TypeScript, and the reverse.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { type AnycastOptions, createAgent, jsonType, type NodeAgent } from '@myelin/node'
import { eventually, verifies } from '@myelin/testkit'
import { skipWithoutPython as skip, startPython } from './python-program.ts'

const keys = Array.from({ length: 8 }, (_, number) => `user-${number}`)
const fourOfEach = (...names: string[]) => names.flatMap((name) => Array(4).fill(name))

async function typescriptMember(name: string): Promise<NodeAgent> {
  const agent = await createAgent({ name, listen: ['/ip4/127.0.0.1/tcp/0'], mesh: { isOn: true } })
  agent.types.register(jsonType({ name: 'who-is' }))
  agent.mesh?.serve('typescript', 'who-is', () => [name])
  agent.mesh?.serve('counters', 'json', async function* () {
    yield* [1, 2, 3]
  })
  return agent
}

async function pythonMember(
  mode: string,
  hosts: readonly NodeAgent[],
  opened: AsyncDisposableStack,
) {
  const tokens = await Promise.all(hosts.map((host) => host.invite({ roles: ['member'] })))
  const { tell, read } = startPython(['pool_member.py', mode, ...tokens], opened)
  const ask = (word: string) => {
    tell(word)
    return read()
  }
  return { mode, id: (await read()) as AgentId, ask }
}

test('Python and TypeScript serve and call each other’s pools', { skip }, async () => {
  verifies('R053', 'R080')
  await using opened = new AsyncDisposableStack()
  const ann = opened.use(await typescriptMember('ann'))
  const ben = opened.use(await typescriptMember('ben'))
  const mesh = ann.mesh ?? assert.fail('no mesh')
  const heard: unknown[] = []
  const modes = ['async', 'sync']
  for (const mode of modes)
    mesh.subscribe(`heard/${mode}`, ({ payload }) => heard.push(utf8Decode(payload)), {
      serves: false,
    })
  const members = await Promise.all(modes.map((mode) => pythonMember(mode, [ann, ben], opened)))
  await eventually(() => mesh.callable('python').length === 2)
  const burst = async (options: AnycastOptions) => {
    const answers = await Promise.all(keys.map(() => mesh.anycast('python', 'who-is', [], options)))
    return answers.flatMap(({ payload }) => payload).sort()
  }
  assert.deepEqual(await burst({}), fourOfEach('async', 'sync'))

  await mesh.publish('news', utf8Encode('hello'))
  const owners: unknown[] = []
  for (const { ask } of members) {
    await eventually(async () => (await ask('list')).length === 2)
    assert.deepEqual((await ask('list'))[0], [
      'ann',
      ['json', 'who-is'],
      ['counters', 'typescript'],
    ])
    assert.deepEqual((await ask('burst')).sort(), fourOfEach('ann', 'ben'))
    assert.deepEqual(await ask('stream'), [1, 2, 3])
    owners.push(await ask('keys'))
    assert.ok((await ask('pass-on')) >= 1)
  }
  assert.deepEqual(owners[0], owners[1])
  await eventually(() => heard.length === 2)
  assert.deepEqual(heard, ['hello', 'hello'])

  // Calls that meet a worker as it leaves are answered by it or by the other.
  const [during] = await Promise.all([burst({ balance: 'in-turn' }), members[0]?.ask('leave')])
  assert.equal(during.length, keys.length)
  assert.deepEqual(await burst({ balance: 'in-turn' }), fourOfEach('sync', 'sync'))
  await members[1]?.ask('leave')
  await eventually(() => mesh.callable('python').length === 0)
})
