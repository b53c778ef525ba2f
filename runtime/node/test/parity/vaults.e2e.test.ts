import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '@myelin/testkit'
import { VaultError, type VaultWriteOptions, verifyProof } from '@myelin/vault'
import { bothWays, codeOf } from './both-ways.ts'

const bytes = (...values: number[]) => Uint8Array.from(values)
const values = [
  ...[null, 0, -0, 1.5, Number.NaN, 5n, -(2n ** 40n), 2n ** 63n, 2 ** 60, '', bytes(1, 2)],
  { list: [1n, { deep: -7n }], none: null },
]

bothWays(
  'values come back from a vault as they were stored',
  async ({ agent }) => {
    const vault = await agent.vault.create('notes')
    const changes = vault.changes()
    const read = []
    for (const [at, value] of values.entries()) {
      await vault.set(`${at}`, value)
      const inside: unknown[] = []
      await vault.transaction(async (transaction) => inside.push(await transaction.get(`${at}`)))
      const [past] = await vault.history(`${at}`)
      read.push([
        await vault.get(`${at}`),
        ...inside,
        past?.value,
        (await changes.next()).value.value,
      ])
    }
    await changes.return(undefined)
    const absent = ['none', '\ud800', 'x'.repeat(2000)].map((key) => vault.get(key))
    return { read, absent: await Promise.all(absent) }
  },
  { read: values.map((value) => Array(4).fill(value)), absent: Array(3).fill(undefined) },
)

bothWays(
  'a vault counts, appends, lists and proves',
  async ({ agent, owner }) => {
    const vault = await agent.vault.open('notes')
    await vault.add('count')
    await vault.add('count', 2.5)
    await vault.append('text', bytes(1))
    await vault.append('text', bytes(2))
    await vault.set('gone', 1)
    await vault.delete('gone')
    const batch = await vault.transaction((transaction) => transaction.set('last', true))
    const own = await owner.vault.get('notes')
    const proof = verifyProof(await vault.prove('last'))
    const same = (one: unknown, other: unknown) => JSON.stringify(one) === JSON.stringify(other)
    const fields = async (one: typeof vault) =>
      (await one.history('gone')).map((change) => Object.entries(change).sort())
    return {
      count: await vault.get('count'),
      updates: await vault.updates('text'),
      keys: [await vault.keys(), await vault.keys('', { after: 'count', limit: 1 })],
      history: same(await fields(vault), await fields(own)),
      proof: proof.ok && proof.value.value,
      status: { ...(await vault.status()), size: (await vault.status()).size === batch },
      listed: (await agent.vault.list()).map((one) => [
        one.name,
        one.vault === vault,
        one.holdsName,
      ]),
      identity: [
        vault.id === own.id,
        vault.founder === owner.id,
        vault === (await agent.vault.get(vault.id)),
      ],
      check: { ...(await agent.vault.check('notes')), batches: 0 },
      unavailable: await agent.vault.unavailable(),
    }
  },
  {
    count: 3.5,
    updates: [bytes(1), bytes(2)],
    keys: [['count', 'last', 'text'], ['last']],
    history: true,
    proof: true,
    status: { isReadable: true, isAwaitingContent: false, lack: undefined, size: true },
    listed: [['notes', true, true]],
    identity: [true, true, true],
    check: { batches: 0, damaged: 0, isWhole: true, isRepaired: false, suspects: [] },
    unavailable: [],
  },
)

bothWays(
  'writes and transactions that are not awaited keep their order',
  async ({ agent }) => {
    const vault = await agent.vault.create('notes')
    const value = { n: 1 }
    const append = (letter: string) =>
      vault.transaction(async (transaction) => {
        const before = await transaction.get<string>('word')
        await sleep(5)
        transaction.set('word', before + letter)
      })
    await Promise.all([
      vault.set('copied', value),
      Object.assign(value, { n: 2 }),
      vault.transaction((transaction) => transaction.set('a', 1)),
      vault.set('a', 2),
      vault.delete('b'),
      vault.add('b', 3),
      vault.set('word', 'a'),
      append('b'),
      append('c'),
      vault.transaction((transaction) => transaction.set('word', 'lost')),
      vault.set('word', 'z'),
    ])
    return {
      values: [await vault.get('copied'), await vault.get('a'), await vault.get('b')],
      word: await vault.get('word'),
    }
  },
  { values: [{ n: 1 }, 2, 3], word: 'z' },
)

bothWays(
  'a transaction is atomic, and isolated from the other programs of the agent',
  async ({ agent, owner }) => {
    const vault = await agent.vault.create('notes')
    const both = [vault, await owner.vault.get('notes')]
    const increments = Array.from({ length: 20 }, (_, at) =>
      (both[at % 2] as typeof vault).transaction(async (transaction) => {
        const count = (await transaction.get<number>('count')) ?? 0
        await sleep(2)
        transaction.set('count', count + 1)
      }),
    )
    await Promise.all(increments)
    const seen: unknown[] = []
    const failure = await codeOf(() =>
      vault.transaction(async (transaction) => {
        transaction.add('count', 5)
        seen.push(await transaction.get('count'), await vault.get('count'))
        await vault.add('count', 100)
        await vault.transaction(async (inner) => inner.set('inner', await inner.get('count')))
        throw new RangeError()
      }),
    )
    await vault.transaction((transaction) => transaction.add('count'))
    return [seen, failure, await vault.get('count'), await vault.get('inner')]
  },
  [[25, 20], 'RangeError', 121, 120],
)

bothWays(
  'a vault is shared with several rules, asked, joined and declined',
  async ({ agent, owner, peer }) => {
    const vault = await agent.vault.create('notes')
    await vault.permit(peer.id, [{ may: ['read'] }, { may: ['write'], prefix: 'peer/' }])
    const rules = (await vault.members()).get(peer.id)
    await (await peer.vault.join('notes')).set('peer/a', 1n)
    await eventually(async () => (await vault.get('peer/a')) === 1n)
    const consents = (await vault.consents()).map(({ recipient }) => recipient === peer.id)
    await vault.permit(peer.id, [])

    const theirs = await peer.vault.create('theirs')
    await theirs.set('key', 7n)
    await theirs.permit(owner.id, [{ may: ['read', 'ask'] }])
    const answer = await agent.vault.ask(peer.id, { vault: 'theirs', key: 'key' })
    const joined = await agent.vault.join('theirs', { from: peer.id })
    const refused = await joined
      .set('key', 8)
      .catch((error) => error instanceof VaultError && error.code)

    const spam = await peer.vault.create('spam')
    await spam.permit(owner.id, [{ may: ['read'] }])
    await eventually(async () => (await agent.vault.offers()).length > 0)
    return {
      rules,
      consents: consents.includes(true),
      members: (await vault.members()).size,
      answer: [answer?.value, answer?.keptBy === peer.id, answer?.vault.length],
      missing: await agent.vault.ask(peer.id, { vault: 'theirs', key: 'none' }),
      joined: [await joined.get('key'), refused],
      offer: [
        Object.keys((await agent.vault.offers())[0] ?? {}),
        (await agent.vault.decline('spam')).name,
      ],
    }
  },
  {
    rules: [{ may: ['read'] }, { may: ['write'], prefix: 'peer/' }],
    consents: true,
    members: 0,
    answer: [7n, true, 16],
    missing: undefined,
    joined: [7n, 'VAULT_FORBIDDEN'],
    offer: [['id', 'name', 'from'], 'spam'],
  },
)

bothWays(
  'wrong arguments of a vault are refused',
  async ({ agent, peer }) => {
    const vault = await agent.vault.create('notes')
    return [
      await codeOf(() => agent.vault.create('notes')),
      await codeOf(() => agent.vault.get('none')),
      await codeOf(() => agent.vault.open('')),
      await codeOf(() => agent.vault.join('none', { signal: AbortSignal.timeout(20) })),
      await codeOf(() => agent.vault.join('none', { form: peer.id } as never)),
      await codeOf(() => vault.get(1 as never)),
      await codeOf(() => vault.add('a', Number.NaN)),
      await codeOf(() => vault.keys('', { limit: -1 })),
      await codeOf(() => vault.permit(peer.id, [{ may: ['read'], prefx: 'a' } as never])),
      await codeOf(() => vault.changes({ after: 'nonsense' }).next()),
      await codeOf(() => vault.prove('none')),
      await codeOf(() => vault.set('a', undefined)),
      await codeOf(() => vault.set('a', new Map())),
    ]
  },
  [
    ...Array(3).fill('NODE_VAULT'),
    DOMException.TIMEOUT_ERR,
    ...Array(7).fill('VAULT_INPUT'),
    ...Array(2).fill('WIRE_MSGPACK_VALUE'),
  ],
)

bothWays(
  'a transaction that waits for its turn holds up no other read or write',
  async ({ agent, owner }) => {
    const vault = await agent.vault.open('shop')
    const theirs = await owner.vault.open('shop')
    const answered = Promise.withResolvers()
    const first = theirs.transaction(async (one) => one.set('stock', await answered.promise))
    const second = vault.transaction(async (one) => one.set('copy', await one.get('stock')))
    await vault.set('delivered', 7)
    answered.resolve(await vault.get('delivered'))
    await Promise.all([first, second])
    return await vault.get('copy')
  },
  7,
)

bothWays(
  'a vault names its version, and waits for its members',
  async ({ agent, peer }) => {
    const vault = await agent.vault.create('notes')
    await vault.permit(peer.id, [{ may: ['read', 'write'] }])
    const theirs = await peer.vault.join('notes', { from: agent.id })
    void vault.set('ours', 1)
    const synced = await vault.sync({ copies: 'all' })
    const given = [theirs.get('ours'), theirs.has(await vault.version())]
    await theirs.set('theirs', 2)
    await vault.sync({ version: theirs.version(), copies: 1 })
    const got = [await vault.get('theirs'), await vault.has(theirs.version())]
    await peer.close()
    await vault.set('ours', 3)
    const refused = [
      await codeOf(() => vault.sync({ copies: 'all', signal: AbortSignal.timeout(100) })),
      await codeOf(() => vault.sync({ copies: 2 })),
      await codeOf(() => vault.has('nonsense')),
    ]
    return { synced: [synced.reached[0] === peer.id, synced.unreached], given, got, refused }
  },
  {
    synced: [true, []],
    given: [1, true],
    got: [2, true],
    refused: [DOMException.TIMEOUT_ERR, 'VAULT_INPUT', 'VAULT_INPUT'],
  },
)

bothWays(
  'a vault stores nothing under a lock that is gone',
  async ({ agent, owner }) => {
    await owner.cluster.start([owner.id])
    const vault = await agent.vault.create('notes')
    const lock = await agent.cluster.lock('notes')
    const writes = (options: VaultWriteOptions) => [
      () => vault.set('a', 1, options),
      () => vault.add('n', 1, options),
      () => vault.append('d', bytes(1), options),
      () => vault.delete('b', options),
      () => vault.transaction((changes) => changes.add('n'), options),
      () => vault.transaction(async (changes) => changes.set('b', await changes.get('a')), options),
    ]
    const run = async (options: VaultWriteOptions) => {
      const codes = new Set<string>()
      for (const write of writes(options)) codes.add(await codeOf(write))
      return [...codes]
    }
    const held = await run({ lock })
    const late = await codeOf(() =>
      vault.transaction(
        async (changes) => {
          changes.add('n', Number(await changes.get('a')))
          await lock[Symbol.asyncDispose]()
        },
        { lock },
      ),
    )
    const own = { assertHeld: () => assert.fail('not held') }
    const refused = [await run({ lock }), await run({ lock: own }), await run({ lock: 1 as never })]
    return { held, late, refused, stored: [await vault.get('n'), await vault.get('b')] }
  },
  {
    held: ['ok'],
    late: 'NODE_CLUSTER',
    refused: [['NODE_CLUSTER'], ['ERR_ASSERTION'], ['VAULT_INPUT']],
    stored: [2, 1],
  },
)

bothWays(
  'a lock keeps a vault that lacks the changes of the last holder from being written',
  async ({ agent, owner, peer }) => {
    const at = `memory://handover-${owner.id}`
    for (const { cluster } of [owner, peer]) await cluster.start([], { at })
    const vault = await agent.vault.create('notes')
    await vault.permit(peer.id, [{ may: ['read', 'write'] }])
    const theirs = await peer.vault.join('notes', { from: agent.id })
    const before = await vault.version()
    {
      await using _lock = await peer.cluster.lock('notes')
      // Its changes reach nobody.
      await peer.trust.remove(owner.id)
      await theirs.set('a', 1)
    }
    const write = (catchUp?: 'none') =>
      codeOf(async () => {
        await using _lock = await agent.cluster.lock('notes', { catchUp })
        await vault.set('a', 2)
      })
    return [await write(), (await vault.version()) === before, await write('none')]
  },
  ['VAULT_UNKNOWN', true, 'ok'],
)

bothWays(
  'a vault lists the changes that have lost',
  async ({ agent, owner, peer }) => {
    const vault = await agent.vault.create('notes')
    await vault.permit(peer.id, [{ may: ['read', 'write'] }])
    const theirs = await peer.vault.join('notes', { from: agent.id })
    // Both are stored before either arrives, and the clocks decide which one loses.
    const own = await owner.vault.get('notes')
    await Promise.all([own.set('a', 1n), theirs.set('a', 2n)])
    await theirs.sync({ copies: 'all' })
    const [conflicts, won] = [await vault.conflicts(), await vault.get<bigint>('a')]
    return {
      lost: conflicts.map(({ key, value, reason }) => [
        key,
        (value as bigint) + (won ?? 0n),
        reason,
      ]),
      elsewhere: await vault.conflicts('b'),
      recovered: await vault.recover(peer.id),
      refused: await codeOf(() => vault.recover('peer' as never)),
    }
  },
  { lost: [['a', 3n, 'concurrent']], elsewhere: [], recovered: 0, refused: 'VAULT_INPUT' },
)

bothWays(
  'a vault gets a further owner that can revoke its founder, and is handed over',
  async ({ agent, peer }) => {
    const theirs = await peer.vault.create('notes')
    await theirs.permit(agent.id, [{ may: ['own'] }])
    const vault = await agent.vault.join('notes', { from: peer.id })
    const owners = async () => (await vault.owners()).map((id) => (id === peer.id ? 'peer' : 'own'))
    const both = (await owners()).sort()
    const ours = await agent.vault.create('plan')
    await ours.permit(peer.id, [{ may: ['read'] }])
    await peer.vault.join('plan', { from: agent.id })
    await ours.handOver(peer.id)
    await vault.permit(peer.id, [])
    const handed = [(await ours.owners())[0] === peer.id, await codeOf(() => ours.recover(peer.id))]
    return { both, left: await owners(), handed }
  },
  { both: ['own', 'peer'], left: ['own'], handed: [true, 'VAULT_FORBIDDEN'] },
)
