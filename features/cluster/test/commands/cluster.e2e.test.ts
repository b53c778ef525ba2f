// `myelin cluster` with three agents, each a process of its own, of which the leader is killed.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { Member, startMembers } from '@myelin/fixtures/command/member'
import { etcdServer } from '@myelin/fixtures/servers/servers'
import { skipWithoutTool, verifies } from '@myelin/testkit'

const root = mkdtempSync(join(tmpdir(), 'myelin-clusters-'))
after(() => rmSync(root, { recursive: true }))

test('a cluster keeps its values when its leader is killed', { tags: ['slow'] }, async () => {
  verifies('R043', 'R045', 'R095')
  const names = ['alice', 'bob', 'carol']
  await using running = new AsyncDisposableStack()
  const all = await startMembers(root, names, running)
  const [alice, bob, carol] = all as [Member, Member, Member]
  const role = ['--role', 'member']
  await bob.ok('join', (await alice.json('invite', ...role)).token, ...role)
  await carol.ok('join', (await alice.json('invite', ...role)).token, ...role)
  await carol.ok('join', (await bob.json('invite', ...role)).token, ...role)

  // Without a cluster, people can still vote, by gossip.
  const asked = alice.json(
    'cluster',
    'propose',
    'lunch',
    'soup',
    '--level',
    'gossip',
    '--for',
    '1m',
  )
  const [open] = await bob.until(async () => (await bob.json('cluster', 'status')).decisions)
  assert.equal(open.topic, 'lunch')
  for (const member of [bob, carol]) await member.ok('cluster', 'vote', open.id, 'yes')
  const { outcome, level, votesFor, voters } = await asked
  assert.deepEqual([outcome, level, votesFor, voters], ['accepted', 'gossip', 2, 3])

  for (const faults of ['byzantine', 'lies']) {
    const few = await alice.run('cluster', 'start', 'bob', 'carol', '--tolerates', faults)
    assert.deepEqual([few.code, /from four members on/.test(few.stderr)], [1, true], few.stderr)
  }
  await alice.ok('cluster', 'start')
  await Promise.all([bob, carol].map((member) => member.ok('cluster', 'join')))
  await alice.ok('cluster', 'add', 'bob')
  await alice.ok('cluster', 'add', 'carol')
  const { revision } = await carol.json('cluster', 'put', 'rate', '0.1')
  assert.equal(await bob.ok('cluster', 'get', 'rate'), '0.1')
  const late = await bob.run('cluster', 'put', 'rate', '0.2', '--if', '1')
  assert.deepEqual([late.code, late.stderr.includes(`revision ${revision} `)], [1, true])

  const { members } = await bob.json('cluster', 'status')
  const leader = members.find(({ isLeader }: { isLeader: boolean }) => isLeader).name as string
  const first = all[names.indexOf(leader)] as Member
  const [second, third] = all.filter((member) => member !== first) as [Member, Member]
  first.running?.kill('SIGKILL')
  await second.ok('cluster', 'put', 'after', 'the leader')
  assert.equal(await third.ok('cluster', 'get'), 'after\nrate')
  const watch = async (...words: string[]) =>
    (await third.ok('cluster', 'watch', '--json', ...words))
      .split('\n')
      .map((one) => JSON.parse(one))
  const [reset, rate] = await watch('--after', '', '--prefix', 'rate', '--count', '2')
  assert.deepEqual([reset.kind, rate.payload, rate.revision], ['reset', '0.1', revision])
  await second.ok('cluster', 'put', 'rate', '0.3')
  const [next] = await watch('--after', rate.cursor, '--count', '1')
  assert.deepEqual([next.kind, next.key, next.payload], ['set', 'rate', '0.3'])

  third.running?.kill('SIGKILL')
  const alone = await second.run('cluster', 'put', 'rate', 'lost')
  assert.match(alone.stderr, /^error: CONSENSUS_NO_QUORUM: /)
  await first.running?.exit
  await first.up()
  assert.equal(await first.ok('cluster', 'get', 'after'), 'the leader')
})

test('a cluster in etcd needs no sessions, and keeps its place in the home', {
  skip: skipWithoutTool('etcd'),
}, async () => {
  await using server = await etcdServer()
  const members = ['dora', 'emil'].map((name) => new Member(root, name)) as [Member, Member]
  const [dora, emil] = members
  await using running = new AsyncDisposableStack()
  running.defer(async () => {
    for (const member of members) await member.running?.[Symbol.asyncDispose]()
  })
  for (const member of members) {
    await member.ok('init', member === dora ? 'dora' : 'emil', '--listen', '/ip4/127.0.0.1/tcp/0')
    await member.up()
    await member.ok('cluster', 'start', '--at', server.url)
  }
  await dora.ok('cluster', 'put', 'rate', '0.1')
  assert.equal(await emil.ok('cluster', 'get', 'rate'), '0.1')
  emil.running?.kill('SIGKILL')
  await emil.running?.exit
  await emil.up()
  const status = await emil.json('cluster', 'status')
  assert.equal(status.at, `etcd at ${new URL(server.url).host}`)
  assert.equal(status.members.length, 2)
  const refused = await emil.run('cluster', 'propose', 'lunch', 'soup', '--level', 'pbft')
  assert.match(refused.stderr, /NODE_CLUSTER: .* cannot decide by pbft/)
})

test('an agent replaces a lost founder that it has never trusted', { tags: ['slow'] }, async () => {
  await using running = new AsyncDisposableStack()
  const names = ['ann', 'ben', 'cem', 'dia', 'eve']
  const all = await startMembers(root, names, running)
  const [ann, ben, cem, dia, eve] = all as [Member, Member, Member, Member, Member]
  const founders = [ann, ben, cem, dia]
  for (const [at, member] of all.entries())
    for (const other of all.slice(member === eve ? 1 : 0, at))
      await member.ok('join', (await other.json('invite')).token)
  await Promise.all(
    founders.map((member, at) => {
      const others = names.slice(0, founders.length).toSpliced(at, 1)
      return member.ok('cluster', 'start', ...others, '--tolerates', 'byzantine')
    }),
  )
  await ben.ok('cluster', 'put', 'rate', '0.1')
  const { agent: lost } = await ann.json('status')
  await ann.running?.[Symbol.asyncDispose]()

  await eve.ok('cluster', 'join', lost, 'ben', 'cem', 'dia')
  await Promise.all([ben, cem].map((one) => one.ok('cluster', 'add', 'eve', '--replace', 'ann')))
  assert.match(await eve.ok('cluster', 'get', 'rate'), /0\.1/)
})
