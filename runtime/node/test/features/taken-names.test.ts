// A program cannot take a name that the agent or a built-in feature has.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type AnyFeature, flag, group } from '@myelin/feature'
import { createAgent, type NodeAgent } from '@myelin/node'
import { jsonType } from '@myelin/wire'
import { codeOptions } from '../../../agent/src/configuration/declared-settings.ts'
import { builtInFeatures } from '../../../agent/src/features/feature-list.ts'
import { typeNamesOf } from '../../../agent/src/features/name-conflicts.ts'
import { loadMethods } from '../../../daemon/src/control/method-table.ts'

const plain = { writers: 'several', save: 'copy', restore: 'goes on' } as const
const open = () => ({ isMine: true })
const mine = { isMine: true }
const settings = group('Mine.', { isMine: flag('Mine.', { default: false }) })
const withMethod = (name: string) => async () =>
  ({ schemas: { [name]: {} }, calls: { [name]: open } }) as never

function membersOf(object: object | null): string[] {
  if (object === null || object === Object.prototype) return []
  return [...Object.getOwnPropertyNames(object), ...membersOf(Object.getPrototypeOf(object))]
}

interface Kind {
  taken(agent: NodeAgent): Iterable<string>
  declare(name: string): Partial<AnyFeature>
}

const kinds: Record<string, Kind> = {
  features: { taken: () => builtInFeatures.map(({ name }) => name), declare: (name) => ({ name }) },
  types: {
    taken: ({ types }) => [...types.names, ...builtInFeatures.flatMap(typeNamesOf)],
    declare: (name) => ({
      messageTypes: [name],
      attach: ({ fabric }) => void fabric.handleStream(name, open),
    }),
  },
  stores: {
    taken: () => [
      'ports.json',
      ...builtInFeatures.flatMap(({ stores = [] }) => stores.map(({ path }) => path)),
    ],
    declare: (path) => ({ stores: [{ ...plain, path }] }),
  },
  settings: {
    taken: ({ configuration }) => [...Object.keys(configuration), ...codeOptions],
    declare: (name) => ({ settings: { [name]: settings } }),
  },
  members: {
    taken: membersOf,
    declare: (name) => ({ attach: () => ({ members: { [name]: mine } }) }),
  },
  network: {
    taken: ({ network }) => membersOf(network),
    declare: (name) => ({ attach: () => ({ network: { [name]: mine } }) }),
  },
}

for (const [kind, { taken, declare }] of Object.entries(kinds))
  test(`a feature cannot take one of the agent's ${kind}`, async () => {
    await using usual = await createAgent()
    const names = [...new Set(taken(usual))]
    assert.notDeepEqual(names, [])
    for (const name of names) {
      const features = [{ name: 'mine', open, ...declare(name) }]
      await assert.rejects(createAgent({ features }), { code: 'NODE_FEATURE' }, name)
    }
  })

test("a feature cannot take one of the agent's control methods", async () => {
  for (const name of (await loadMethods(builtInFeatures)).keys()) {
    const mine = { name: 'mine', open, control: withMethod(name) }
    const loading = loadMethods([...builtInFeatures, mine])
    if (['broadcast', 'connect', 'disconnect'].includes(name))
      assert.equal((await loading).get(name)?.feature, mine)
    else await assert.rejects(loading, { code: 'NODE_FEATURE' }, name)
  }
})

test('a program that uses the type of a feature is asked to choose another name', async () => {
  await using agent = await createAgent()
  const refusal = /"score-call" belongs to the agent itself; choose another name/
  assert.throws(() => agent.types.register(jsonType({ name: 'score-call' })), refusal)
  assert.throws(() => agent.handle('score-call', open), refusal)
})
