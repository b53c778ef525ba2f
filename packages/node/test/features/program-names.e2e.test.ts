// A name that Myelin has taken after 0.2.0 still belongs to a program that uses it.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { utf8Encode } from '@myelin/base'
import { systemClock as clock, memoryStore } from '@myelin/base/system'
import { type AnyFeature, defineFeature, flag, group, text } from '@myelin/feature'
import { attempt, calling, openDoorWorld } from '@myelin/fixtures/agents/door-world'
import {
  createAgent,
  jsonType,
  loadConfiguration,
  localControl,
  type NodeAgent,
} from '@myelin/node'
import { op } from '../../../door/src/protocol/door-frame.ts'
import { codeOptions } from '../../src/configuration/declared-settings.ts'
import { loadMethods } from '../../src/control/method-table.ts'
import { builtInFeatures } from '../../src/features/feature-list.ts'
import { typeNamesOf } from '../../src/features/name-conflicts.ts'

const released = JSON.parse(readFileSync(new URL('names-0.2.0.json', import.meta.url), 'utf8'))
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
  taken(agent: NodeAgent): Iterable<string> | Promise<Iterable<string>>
  declare(name: string): Partial<AnyFeature>
  read?(agent: NodeAgent, name: string): unknown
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
    // A restore needs this one to keep a privacy budget from being spent twice.
    taken: () =>
      builtInFeatures
        .flatMap(({ stores = [] }) => stores.map(({ path }) => path))
        .filter((path) => path !== 'later-accounts.json'),
    declare: (path) => ({ stores: [{ ...plain, path }] }),
  },
  settings: {
    taken: ({ configuration }) => [...Object.keys(configuration), ...codeOptions],
    declare: (name) => ({ settings: { [name]: settings } }),
    read: ({ configuration }, name) => ({ ...Reflect.get(configuration, name) }),
  },
  members: {
    taken: membersOf,
    declare: (name) => ({ attach: () => ({ members: { [name]: mine } }) }),
    read: Reflect.get,
  },
  network: {
    taken: ({ network }) => membersOf(network),
    declare: (name) => ({ attach: () => ({ network: { [name]: mine } }) }),
    read: ({ network }, name) => Reflect.get(network, name),
  },
  methods: {
    taken: async () => (await loadMethods(builtInFeatures)).keys(),
    declare: (name) => ({ control: withMethod(name) }),
    read: (agent, name) => localControl({ agent, clock }).call(name as 'status', {}),
  },
}

for (const [kind, { taken, declare, read }] of Object.entries(kinds))
  test(`a program keeps each name of ${kind} that was free in 0.2.0`, async () => {
    await using usual = await createAgent()
    const isLater = (name: string) => !released[kind].includes(name) && !name.startsWith('myelin')
    const names = [...new Set(await taken(usual))].filter(isLater)
    assert.notDeepEqual(names, [])
    for (const name of names) {
      const own = { name: 'mine', open, ...declare(name) }
      await using agent = await createAgent({
        features: [own],
        ...(kind === 'settings' && { [name]: mine }),
      })
      assert.deepEqual(await agent.features.open(own), mine, name)
      if (read) assert.deepEqual(await read(agent, name), mine, name)
      assert.deepEqual(await agent.features.health(), [], name)
    }
  })

test('a built-in feature that has given way says so when it is used or configured', async () => {
  await using agent = await createAgent({ features: [{ name: 'scores', open }] })
  await assert.rejects(
    agent.scores.commitment(),
    /"scores" is off, because your program uses this name/,
  )
  const features = [{ name: 'credentials', open }]
  await assert.rejects(
    createAgent({ features, credentials: { accept: ['weight-sync'] } }),
    /is off/,
  )
})

test('such settings keep their types, and their defaults beside a loaded configuration', async () => {
  const own = defineFeature({
    name: 'shop',
    settings: { cipher: settings, crypto: settings, offers: settings },
    open: ({ settings }) => settings,
  })
  await using typed = await createAgent({ features: [own], cipher: mine, offers: mine })
  assert.equal((await typed.features.open(own)).cipher.isMine, true)
  const loaded = loadConfiguration()
  assert.ok(loaded.ok)
  await using agent = await createAgent({ ...loaded.value, features: [own] })
  assert.deepEqual({ ...(await agent.features.open(own)).crypto }, { isMine: false })
})

test("the agent keeps its port beside a program's ports.json", async () => {
  const store = memoryStore()
  await store.put('ports.json', utf8Encode('["Kiel"]'))
  const features = [{ name: 'ships', open, stores: [{ ...plain, path: 'ports.json' }] }]
  await using _ = await createAgent({ store, features, listen: ['/ip4/127.0.0.1/tcp/0'] })
  assert.deepEqual(await store.get('ports.json'), utf8Encode('["Kiel"]'))
  assert.deepEqual(await store.list('myelin-'), ['myelin-format.json', 'myelin-ports.json'])
})

test('a program registers and handles the type of a feature that it does not use', async () => {
  await using world = await openDoorWorld()
  const { host, alice } = world
  for (const name of [
    'score-call',
    'threshold-call',
    'cluster-vote',
    'cluster-claim',
    'vault-question',
    'mesh-jobs',
  ]) {
    host.handle(name, ({ payload }) => [payload])
    for (const { types } of [host, alice]) types.register(jsonType({ name }))
    assert.deepEqual((await alice.request(host.id, name, name)).payload, [name])
    assert.throws(() => host.types.register(jsonType({ name })), { code: 'WIRE_TYPE_DUPLICATE' })
  }
  await assert.rejects(host.vault.open('notes'), /"vault" is off.*"vault-question"/)
  host.handleStream('mesh-share', open)
  await world.bob.vault.open('notes')
  assert.throws(() => world.bob.handle('vault-question', open), { code: 'FABRIC_HANDLER_EXISTS' })
})

test('from another process, only the owner gets the type of a later feature', async () => {
  await using world = await openDoorWorld()
  const [shared, listen] = [await world.program(), { op: op.listen, type: 'score-call' }]
  assert.equal(await attempt(shared, listen), 'NODE_DOOR_FORBIDDEN')
  await using owner = localControl({ agent: world.host, clock })
  const send = (type: string) =>
    owner.call('send', { to: world.alice.id, type, payload: '', isCustom: true })
  await assert.rejects(send('vault-question'), /belongs to the agent itself/)
  await send('score-call')
  assert.equal(await attempt(shared, listen), 'ok')
})

test("the door reaches a program's method only if the program offers it there", async () => {
  const own = { name: 'mine', control: withMethod('job-pause') }
  await using closed = await openDoorWorld({ features: [own] })
  assert.equal(await attempt(await closed.program(), calling('job-pause', { queue: 'a' })), 'ok')
  await using offered = await openDoorWorld({
    features: [{ ...own, doorCalls: { 'job-pause': 'any' } }],
  })
  assert.equal(await attempt(await offered.program(), calling('job-pause')), 'ok')
})

test("the agent does not take a program's setting proxy for its own", async () => {
  const passwordFile = text('Not a file.', { default: 'absent' })
  const own = { name: 'mine', open, settings: { proxy: group('Mine.', { passwordFile }) } }
  await using agent = await createAgent({ features: [own] })
  assert.equal(agent.configuration.proxy.passwordFile, 'absent')
})
