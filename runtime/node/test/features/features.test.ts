// The agent runs features of its program as it runs the built-in ones.

import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { silentLogger, utf8Encode } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { type AnyFeature, defineFeature, group, integer } from '@myelin/feature'
import {
  type CreateAgentOptions,
  createAgent,
  createAgentForOneCall,
  jsonType,
  loadConfiguration,
  localControl,
  restoreFolder,
  saveFolder,
} from '@myelin/node'
import { eventually, VirtualClock } from '@myelin/testkit'

function folder(t: TestContext) {
  const path = mkdtempSync(join(tmpdir(), 'myelin-features-'))
  t.after(() => rmSync(path, { recursive: true, force: true }))
  return path
}

let places = 0
async function pair(t: TestContext, options: CreateAgentOptions) {
  places += 1
  const ann = await createAgent({ ...options, listen: [`/memory/features-${places}`] })
  const bob = await createAgent()
  t.after(() => Promise.all([ann.close(), bob.close()]))
  await bob.join(await ann.invite({ roles: ['member'] }), { roles: ['member'] })
  return { ann, bob }
}

const isOpen = (agent: Awaited<ReturnType<typeof createAgent>>, name: string) =>
  agent.features.list().find((one) => one.name === name)?.isOpen

const plain = { writers: 'several', save: 'copy', restore: 'goes on' } as const

const notes = defineFeature({
  name: 'notes',
  stores: [{ ...plain, path: 'notes', writers: 'one' }],
  open: ({ home }) => ({
    add: (key: string) => home.store.put(`notes/${key}`, utf8Encode(key)),
    all: () => home.store.list('notes/'),
    end() {},
  }),
})

test('a plain agent opens no feature', async () => {
  await using agent = await createAgent({ features: [notes] })
  assert.ok(agent.features.list().length > 1)
  assert.deepEqual(
    agent.features.list().filter((one) => one.isOpen),
    [],
  )
})

test('messages open their feature once, wait for it, and keep their order and bytes', async (t) => {
  const loaded = Promise.withResolvers<void>()
  const heard: number[] = []
  let opened = 0
  const counter = defineFeature({
    name: 'counter',
    messageTypes: ['count'],
    async open({ handle }) {
      opened += 1
      handle<Uint8Array>('count', ({ payload }) => void heard.push(payload[0] ?? -1))
      await loaded.promise
      return {}
    },
  })
  const { ann, bob } = await pair(t, { features: [counter] })
  bob.types.register({
    name: 'count',
    encode: (bytes: Uint8Array) => bytes,
    decode: () => assert.fail(),
  })
  const numbers = Array.from({ length: 40 }, (_, number) => number)
  for (const number of numbers) {
    await bob.send(ann.id, 'count', Uint8Array.of(number))
    if (number !== 20) continue
    await bob.sessions.ping(ann.id)
    assert.deepEqual([opened, heard], [1, []])
    loaded.resolve()
  }
  await eventually(() => heard.length === numbers.length)
  assert.deepEqual([opened, heard], [1, numbers])
})

test('a feature with stored state opens with its agent, and has one writer', async (t) => {
  const options = { home: folder(t), features: [notes], logger: silentLogger }
  {
    await using agent = await createAgent(options)
    assert.equal(isOpen(agent, 'notes'), false)
    await (await agent.features.open(notes)).add('one')
  }
  await using first = await createAgent(options)
  await eventually(() => isOpen(first, 'notes'))
  await using second = await createAgentForOneCall(options)
  await assert.rejects(second.features.open(notes), {
    code: 'NODE_FEATURE',
    message: /another process has "notes"/,
  })
  assert.deepEqual(
    (await second.features.health()).map(({ about, state }) => [about, state]),
    [['notes', 'fault']],
  )
  await first.close()
  assert.deepEqual(await (await second.features.open(notes)).all(), ['notes/one'])
  assert.deepEqual(await second.features.health(), [])
})

test('ending a feature deletes its stores alone, in a folder and in memory', async (t) => {
  for (const home of [folder(t), undefined]) {
    const neighbour = defineFeature({ name: 'neighbour', open: (host) => host.home })
    await using agent = await createAgent({ home, features: [notes, neighbour] })
    const { store } = await agent.features.open(neighbour)
    await store.put('notes-of-others', utf8Encode('stays'))
    await (await agent.features.open(notes)).add('one')
    await agent.features.end(notes)
    assert.equal(isOpen(agent, 'notes'), false)
    assert.deepEqual(await (await agent.features.open(notes)).all(), [])
    assert.ok(await store.get('notes-of-others'))
    await assert.rejects(agent.features.end(neighbour), /cannot be ended/)
  }
})

test('settings of a feature are checked like all others, and can open it', async () => {
  const limited = defineFeature({
    name: 'limited',
    settings: {
      quota: group('Quota.', {
        max: integer('Most.', { default: 0, min: 0, max: 9, unit: 'things' }),
      }),
    },
    relations: [
      {
        paths: ['quota.max'],
        holds: ({ quota }) => quota.max !== 7,
        problem: 'is unlucky',
        expected: 'another',
      },
    ],
    isConfigured: ({ settings }) => settings.quota.max > 0,
    open: ({ settings }) => (settings.quota.max === 9 ? assert.fail('too many') : settings.quota),
  })
  const features = [limited] as const
  await using agent = await createAgent({ features, quota: { max: 3 } })
  assert.equal(isOpen(agent, 'limited'), true)
  assert.equal((await agent.features.open(limited)).max, 3)
  await assert.rejects(createAgent({ features, quota: { max: 10 } }), /quota\.max/)
  await assert.rejects(createAgent({ features, quota: { max: 7 } }), /unlucky/)
  await assert.rejects(createAgent({ features, quota: { max: 9 } }), /too many/)
  // @ts-expect-error: the compiler knows the settings too.
  await assert.rejects(createAgent({ features, quota: { most: 1 } }), /quota\.most/)
  const environment = { MYELIN_QUOTA__MAX: '4' }
  const loaded = loadConfiguration({ environment, features })
  assert.deepEqual(loaded.ok && loaded.origins.get('quota.max')?.kind, 'environment')
  assert.equal(loadConfiguration({ environment }).ok, false)
})

test('features close before those that they need, also while they open, and even if one fails', async () => {
  const order: string[] = []
  const slow = Promise.withResolvers<void>()
  const base = defineFeature({ name: 'base', open: () => ({ close: () => order.push('base') }) })
  const top = defineFeature({
    name: 'top',
    needs: [base],
    async open(host) {
      await host.use(base).open()
      await slow.promise
      return { close: () => order.push('top') && assert.fail('top fails') }
    },
  })
  const agent = await createAgent({ features: [top] })
  const opening = agent.features.open(top)
  await eventually(() => isOpen(agent, 'base'))
  const closing = agent.close()
  slow.resolve()
  await opening
  await assert.rejects(closing, /top fails/)
  assert.deepEqual(order, ['top', 'base'])
  await assert.rejects(agent.connect('/memory/nowhere'), { code: 'FABRIC_CLOSED' })
})

test('a closed agent opens no feature', async () => {
  const agent = await createAgent({ features: [notes] })
  await agent.features.open(notes)
  await agent.close()
  await assert.rejects(agent.features.open(notes), /closed/)
})

test('a declaration that takes what another has is refused by name', async () => {
  const open = () => ({})
  const wrong: readonly (readonly [AnyFeature, RegExp])[] = [
    [{ name: 'notes', open }, /both have this name/],
    [{ name: 'one', open, stores: [{ path: 'vague' } as never] }, /needs "writers"/],
    [{ name: 'one', open, health: open } as AnyFeature, /unknown key "health"/],
    [{ name: 'one', open, needs: ['notes' as never] }, /"one" has to list features in "needs"/],
    [{ name: 'one', open, stores: ['a' as never] }, /"one" has to list objects/],
    [
      { name: 'one', open, stores: [{ ...plain, path: 'a', oneWriter: true } as never] },
      /unknown key "oneWriter"/,
    ],
    [
      { name: 'one', open, settings: { a: { q: 5 } } },
      /"a" of the feature "one" has to be declared/,
    ],
    [
      {
        name: 'one',
        open,
        settings: { a: integer('A.', { default: 9, min: 0, max: 5, unit: 'things' }) },
      },
      /has a default/,
    ],
    [{ name: 'Bad Name', open }, /name/],
    [{ name: 'one', open, stores: [{ ...plain, path: 'notes/inner' }] }, /both have the store/],
    [{ name: 'one', open, stores: [{ ...plain, path: '../outside' }] }, /cannot have the store/],
    [{ name: 'one', open, stores: [{ ...plain, path: 'agent.key' }] }, /cannot have the store/],
    [{ name: 'one', open, settings: { log: group('Log.', {}) } }, /setting "log"/],
    [{ name: 'one', open, settings: { trust: group('Trust.', {}) } }, /setting "trust"/],
    [{ name: 'one', open, attach: () => ({ members: { send() {} } }) }, /member "send"/],
    [{ name: 'one', open, messageTypes: ['data'] }, /message type "data"/],
    [{ name: 'one', open, messageTypes: ['tunnel'] }, /message type "tunnel"/],
  ]
  for (const [feature, message] of wrong)
    await assert.rejects(createAgent({ features: [notes, feature] }), {
      code: 'NODE_FEATURE',
      message,
    })
  await using agent = await createAgent()
  await assert.rejects(agent.features.open(notes), /does not have the feature "notes"/)
})

test('commands have the methods of a feature, ask it to forget a peer, and keep its types from programs', async (t) => {
  const club: AnyFeature = {
    name: 'club',
    messageTypes: [jsonType({ name: 'club-news' })],
    open: () => ({
      health: () => [{ state: 'warning', says: 'few members' }],
      forgetPeer: async (peer: string, { mayEnd }: { mayEnd: boolean }) => ({
        ended: mayEnd ? [{ kind: 'club' }] : [],
        remaining: mayEnd ? [] : [{ kind: 'club', id: peer }],
        unchecked: [],
      }),
    }),
    control: async () =>
      ({
        schemas: { 'club-open': {} },
        calls: {
          'club-open': async (_: object, { slot }: { slot: { open(): unknown } }) => ({
            isOpen: !!(await slot.open()),
          }),
        },
      }) as never,
  }
  const { ann, bob } = await pair(t, { features: [club] })
  const control = localControl({ agent: ann, clock })
  await assert.rejects(
    control.call('club-open' as 'status', { more: 1 } as never),
    /no parameter "more"/,
  )
  assert.deepEqual(await control.call('club-open' as 'status', {}), { isOpen: true })
  assert.match(
    (await control.call('metrics', {})).text,
    /^myelin_health\{about="club",check="club"\} 1$/m,
  )
  const { state, lines } = await control.call('health', {})
  assert.deepEqual(
    [state, lines.at(-1)],
    ['warning', { about: 'club', state: 'warning', says: 'few members' }],
  )
  await assert.rejects(
    control.call('send', { to: bob.id, type: 'club-news', payload: new Uint8Array() }),
    /belongs to the agent itself/,
  )
  const kept = await control.call('trust-remove', { agent: bob.id, keepMemberships: true })
  assert.deepEqual([kept.ended, kept.remaining], [[], [{ kind: 'club', id: bob.id }]])
  const { ended, remaining } = await control.call('trust-remove', { agent: bob.id })
  assert.deepEqual([ended, remaining], [[{ kind: 'club' }], []])
})

test('a backup and a restore do with each store what its feature declares', async (t) => {
  const root = folder(t)
  const [home, target, restored] = [
    join(root, 'home'),
    join(root, 'backup'),
    join(root, 'restored'),
  ]
  const save = async (_from: string, to: string) =>
    writeFileSync(to, 'saved by its feature') === undefined
  const features = [
    defineFeature({
      name: 'ballots',
      stores: [
        { path: 'votes', ...plain, save: 'never' },
        { ...plain, path: 'tally', save },
      ],
      restore: ({ names }) => [`count ${names.filter((name) => name === 'tally')} again`],
      open: () => ({}),
    }),
  ]
  await (await createAgent({ home })).close()
  for (const name of ['votes', 'tally']) writeFileSync(join(home, name), name)
  assert.deepEqual((await saveFolder({ folder: home, target, features })).left, ['votes'])
  const { todo } = await restoreFolder({ from: target, folder: restored, features })
  assert.deepEqual(todo, ['count tally again'])
  assert.equal(readFileSync(join(restored, 'tally'), 'utf8'), 'saved by its feature')
  assert.equal(existsSync(join(restored, 'votes')), false)
  // The command makes backups without knowing the feature.
  await saveFolder({ folder: home, target: `${target}-whole` })
  await restoreFolder({ from: `${target}-whole`, folder: `${restored}-again`, features })
  assert.equal(existsSync(join(`${restored}-again`, 'votes')), false)
})

test('no store is a file of the agent, or one that ending another feature deletes', async () => {
  const paths = [
    'dark.json',
    'peer-certificates',
    'peer-hybrid-keys',
    'revocation-lists',
    'replace-static-key',
    'notes-wal',
    'notes-journal',
    'notes-shm/inner',
    'Notes',
  ]
  const accepted: string[] = []
  for (const path of paths) {
    const stores = [{ path, writers: 'several', save: 'copy', restore: 'goes on' }] as const
    const features = [notes, defineFeature({ name: 'one', stores, open: () => ({}) })]
    await createAgent({ features }).then(
      (agent) => agent.close().then(() => accepted.push(path)),
      (error) => assert.match(error.message, /have the store/),
    )
  }
  assert.deepEqual(accepted, [])
})

test('a feature closes or ends only after its handlers have', async (t) => {
  for (const way of ['close', 'end'] as const) {
    const order: string[] = []
    const slow = Promise.withResolvers<void>()
    const diary = defineFeature({
      name: 'diary',
      messageTypes: [jsonType({ name: 'entry' })],
      stores: [{ ...plain, path: 'diary' }],
      open({ home, handle }) {
        handle('entry', async () => {
          order.push('begun')
          await slow.promise
          await home.store.put('diary/entry', utf8Encode('dear'))
          return order.push('written')
        })
        return { store: home.store, end() {}, close: () => order.push('closed') }
      },
    })
    const { ann, bob } = await pair(t, { features: [diary] })
    bob.types.register(jsonType({ name: 'entry' }))
    const { store } = await ann.features.open(diary)
    const asking = bob.request(ann.id, 'entry', 1)
    await eventually(() => order.length === 1)
    const ending = way === 'close' ? ann.close() : ann.features.end(diary)
    await bob.sessions.ping(ann.id)
    slow.resolve()
    await Promise.all([asking, ending])
    assert.deepEqual(order, ['begun', 'written', 'closed'])
    assert.equal((await store.list('diary/')).length, way === 'close' ? 1 : 0)
  }
})

test('a feature that hangs or reports nonsense is a fault, hides no other, and lets its agent end', async () => {
  const clock = new VirtualClock()
  const stuck = defineFeature({ name: 'stuck', open: () => new Promise<object>(() => {}) })
  const odd = defineFeature({
    name: 'odd',
    open: () => ({ health: () => ({ state: 'ok' }) as never }),
  })
  const well = defineFeature({
    name: 'well',
    open: () => ({ health: () => [{ state: 'ok', says: 'fine' }] }),
  })
  const agent = await createAgent({ clock, features: [stuck, odd, well] })
  void agent.features.open(stuck)
  await Promise.all([agent.features.open(odd), agent.features.open(well)])
  const report = agent.features.health()
  await clock.advance(2000)
  assert.deepEqual(
    (await report).map(({ about, state }) => `${about} ${state}`),
    ['stuck fault', 'odd fault', 'well ok'],
  )
  let outcome: unknown
  agent.close({ drainMs: 0 }).catch((error) => {
    outcome = error
  })
  await eventually(async () => {
    await clock.advance(10_000)
    return outcome !== undefined
  })
  assert.match(String(outcome), /closing the feature "stuck"/)
})
