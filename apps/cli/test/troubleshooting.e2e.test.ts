// What the commands for finding a fault show, between two agents that are processes of their own.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { type Member, startMembers } from '@myelin/fixtures/command/member'
import { startMyelin } from '@myelin/fixtures/command/run-myelin'

const slow = { tags: ['slow'] }

async function pair(t: TestContext): Promise<{ root: string; alice: Member; bob: Member }> {
  const root = mkdtempSync(join(tmpdir(), 'myelin-faults-'))
  const open = new AsyncDisposableStack()
  t.after(() => open.disposeAsync())
  open.defer(() => rmSync(root, { recursive: true }))
  const [alice, bob] = (await startMembers(root, ['alice', 'bob'], open)) as [Member, Member]
  await bob.ok('join', (await alice.json('invite')).token)
  return { root, alice, bob }
}

async function stop({ running }: Member): Promise<void> {
  running?.kill('SIGTERM')
  await running?.exit
}

/** Resolves to the output once it matches. */
function shows(member: Member, command: string, pattern: RegExp): Promise<string> {
  return member.until(async () => {
    const text = await member.ok(...command.split(' '))
    assert.match(text, pattern)
    return text
  })
}

test('explain --as names the step that refuses a peer', slow, async (t) => {
  const { alice, bob } = await pair(t)
  const { agent } = await bob.json('status')
  const allowed = await alice.ok('explain', '--as', 'bob', 'data')
  assert.ok(allowed.startsWith(`${agent} may send "data"`), allowed)
  assert.match(allowed, /^trust +passed +It joined with a join token/m)
  assert.doesNotMatch(allowed, /refused/)
  await alice.ok('trust', 'remove', 'bob')
  const { code, stdout } = await alice.run('explain', '--as', agent, 'data')
  assert.equal(code, 1)
  assert.match(stdout, /may not send "data"/)
  assert.match(stdout, /^identity +passed .*^block +refused +removed.*^role +open/ms)
})

test('explain --from judges the network as a connection does', slow, async (t) => {
  const { alice } = await pair(t)
  await stop(alice)
  const ask = (...words: string[]) =>
    alice.run('explain', '--set', 'access.deny=["192.0.2.0/24"]', '--as', 'bob', 'data', ...words)
  for (const [words, code, block] of [
    [[], 0, /^block +passed .*--from ADDRESS/ms],
    [['--from', '198.51.100.1'], 0, /^block +passed .*network may connect/ms],
    [['--from', '192.0.2.7'], 1, /^block +refused +network_denied/m],
    [['--from', '::ffff:192.0.2.7'], 1, /^block +refused +network_denied/m],
  ] as const) {
    const answer = await ask(...words)
    assert.match(answer.stdout, block, answer.stderr)
    assert.equal(answer.code, code)
  }
  assert.match((await ask('--from', 'example.org')).stderr, /must be an IP address/)
})

test('the advice to listen names the home, so that it starts the same agent', slow, async (t) => {
  const { alice } = await pair(t)
  const { home } = await alice.json('status')
  for (const command of ['doctor', 'invite']) {
    const { stdout, stderr } = await alice.run(command, '--home', home)
    assert.ok(`${stdout}${stderr}`.includes(`myelin up --home ${home} --listen`), command)
  }
})

test('expired mail is a dead letter, which can be deleted or tried again', slow, async (t) => {
  const { alice, bob } = await pair(t)
  const { agent } = await bob.json('status')
  await stop(bob)
  for (const text of ['first', 'second'])
    await alice.ok('send', 'bob', 'data', text, '--receipt', 'none', '--ttl', '5s')
  const table = await shows(alice, 'dead-letters', /^dead letters: 2$/m)
  assert.match(table, new RegExp(` to +${agent} +data +5 +the mail expired`))
  const [first = '', second = ''] = table.match(/^\d+/gm) ?? []
  const later = await alice.ok('dead-letters', '--after', first)
  assert.deepEqual(later.match(/^\d+/gm), [second])
  assert.equal(await alice.ok('dead-letters', '--remove', first), `dead letter ${first} is deleted`)
  assert.equal((await alice.run('dead-letters', '--retry', first)).code, 1)
  await bob.up()
  await bob.ok('send', 'alice', 'back again')
  await alice.ok('dead-letters', '--retry', second)
  assert.doesNotMatch(await shows(bob, 'inbox', /second/), /first/)
  assert.equal(await alice.ok('dead-letters'), 'dead letters: 0')
})

test('peers --watch prints a line for each change', slow, async (t) => {
  const { root, bob } = await pair(t)
  await using watch = startMyelin(['peers', '--watch'], { cwd: join(root, 'alice') })
  await watch.line(/^\d\d:\d\d:\d\d connected \w+ bob$/)
  await stop(bob)
  await watch.line(/^\d\d:\d\d:\d\d (?!connected)/)
  assert.equal(watch.lines.filter((line) => line.includes(' connected ')).length, 1)
})

test('cluster status shows who leads, and that nobody does without a majority', slow, async (t) => {
  const { alice, bob } = await pair(t)
  assert.match((await alice.run('cluster', 'status')).stderr, /in no cluster/)
  await alice.ok('cluster', 'start')
  await bob.ok('cluster', 'join')
  await alice.ok('cluster', 'add', 'bob')
  const whole = await shows(alice, 'cluster status', /^(?:alice|bob) +\w+ +leader/m)
  assert.match(whole, /^term \d+, \d+ entries$/m)
  assert.match(whole, /^(?:alice|bob) +\w+ +voter/m)
  await stop(bob)
  await shows(alice, 'cluster status', /no leader, so nothing is decided.*\nbob .* unreachable/s)
})
