// The first message of a new user is seen, whatever runs at the other end.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { runMyelin, type StartOptions, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { eventually } from '@myelin/testkit'
import { runCli } from '../src/cli.ts'

const root = mkdtempSync(join(tmpdir(), 'myelin-first-'))
after(() => rmSync(root, { recursive: true }))

function home(name: string) {
  const place = ['--home', join(root, name), '--config', join(root, `${name}.toml`)]
  return {
    place,
    run: (...words: string[]) => runMyelin([...words, ...place], { cwd: root }),
    start: (words: readonly string[], options: StartOptions = {}) =>
      startMyelin([...words, ...place], { cwd: root, ...options }),
  }
}

const [alice, bob] = [home('alice'), home('bob')]
const door = ['--listen', '/ip4/127.0.0.1/tcp/0']

async function ok(running: ReturnType<typeof runMyelin>): Promise<string> {
  const { code, stdout, stderr } = await running
  assert.equal(code, 0, stderr)
  return stdout
}

/** Alice runs with her output in a file or a pipe, as a service does. */
async function service() {
  const running = alice.start(['up', ...door])
  await running.line(/agent-started/)
  return running
}

before(async () => {
  for (const [name, { run }] of Object.entries({ alice, bob }))
    await ok(run('init', '--name', name))
  await using _alice = await service()
  const role = ['--role', 'member']
  await ok(bob.run('join', await ok(alice.run('invite', ...role)), ...role))
})

test('what nobody handles waits in the inbox of the peer, and send says so', async () => {
  await using running = await service()
  await ok(bob.run('trust', 'add', await addressOf(running), '--name', 'alice'))
  const said = await ok(bob.run('send', 'alice', 'data', 'hello'))
  assert.match(
    said,
    /^sent 5 bytes of data to alice 12D3\w+\nno program handles data there yet, so the message waits/,
  )
  assert.match(await ok(alice.run('inbox')), /^1 \S+ bob 12D3\w+ data: hello\n1 unread/)
  const own = await ok(bob.run('send', 'alice', 'greeting', 'hi', '--custom', '--json'))
  assert.equal(JSON.parse(own).isInInbox, true)
  assert.match(await ok(alice.run('inbox')), / greeting: hi\n2 unread/)
  assert.ok(!running.lines.some((line) => line.includes('hello')), 'no log has the text')
  const refused = await bob.run('send', 'alice', 'data', 'x', '--delivery', 'at-least-once')
  assert.match(refused.stderr, /^error: FABRIC_NO_HANDLER/)
})

test('up prints what arrives: a line in a terminal, a document with --json', async () => {
  const written = { text: '' }
  const stop = new AbortController()
  const write = (text: string | Uint8Array) => {
    written.text += text
  }
  const stream = { write, isTTY: true }
  const ended = runCli(['up', ...door, ...alice.place], {
    stdout: stream,
    stderr: stream,
    environment: { NO_COLOR: '1' },
    signal: () => stop.signal,
  })
  await eventually(() => written.text.includes('ready:'))
  const [, id, address] = /^agent +alice (12D3\w+)\n.*\naddress +(\S+)$/m.exec(written.text) ?? []
  assert.match(written.text, /^ready: 1 agent here: alice$/m)
  await ok(bob.run('trust', 'add', `${address}/p2p/${id}`, '--name', 'alice'))
  const said = await ok(bob.run('send', 'alice', 'data', 'good\nmorning'))
  assert.equal(said.split('\n').length, 2, said)
  await ok(bob.run('send', 'alice', 'data', 'a letter', '--receipt', 'stored'))
  stop.abort()
  assert.equal(await ended, 0)
  assert.doesNotMatch(written.text, /INFO|WARN/)
  assert.match(written.text, /^unread mail: 3; read it with: myelin inbox$/m)
  assert.match(written.text, /^bob data: good\\u000amorning$/m)

  await using running = alice.start(['up', '--json', ...door])
  const ready = JSON.parse(await running.line(/"event":"ready"/)) as { addresses: string[] }
  await ok(bob.run('trust', 'add', ready.addresses[0] ?? '', '--name', 'alice'))
  await ok(bob.run('send', 'alice', 'status-update', '{"state":"ready"}'))
  const { event, name, type, payload } = JSON.parse(await running.line(/"event":"message"/))
  assert.deepEqual(
    [event, name, type, payload],
    ['message', 'bob', 'status-update', { state: 'ready' }],
  )
})

test('subscribe says that a publisher has restarted', async () => {
  await using running = await service()
  await ok(bob.run('trust', 'add', await addressOf(running), '--name', 'alice'))
  await using subscriber = alice.start(['subscribe', 'news', '--count', '2', '--json'])
  await subscriber.line(/"event":"ready"/)
  // Without a daemon, each command is a run of its own.
  for (const text of ['first', 'second']) await ok(bob.run('publish', 'news', text))
  const { number, gap } = JSON.parse(await subscriber.line(/"second"/))
  assert.deepEqual([number, gap], [1, { reason: 'reset' }])
  await subscriber.line(/^publications on news from \w+ may be missing, because it has restarted$/)
})

test('listen and subscribe attach to the agent that runs', async () => {
  await using running = await service()
  await ok(bob.run('trust', 'add', await addressOf(running), '--name', 'alice'))
  await using listener = alice.start(['listen', '--count', '2'])
  await using subscriber = alice.start(['subscribe', 'news/*', '--count', '1', '--json'])
  await listener.line(/^listening to the agent in /)
  await subscriber.line(/"event":"ready"/)
  assert.equal((await ok(bob.run('send', 'alice', 'data', 'hello'))).split('\n').length, 2)
  assert.equal(await ok(bob.run('request', 'alice', 'echo', 'there')), 'there')
  assert.equal(await listener.exit, 0)
  await listener.line(/^\S+Z bob 12D3\w+ data: hello$/)
  await listener.line(/ echo: there$/)
  await ok(bob.run('publish', 'news/ai', 'a paper'))
  assert.equal(await subscriber.exit, 0)
  const { topic, payload } = JSON.parse(await subscriber.line(/"topic"/))
  assert.deepEqual([topic, payload], ['news/ai', 'a paper'])
  // The listener has gone: what comes now waits.
  assert.match(
    await ok(bob.run('send', 'alice', 'data', 'later')),
    /the message waits in the inbox/,
  )
  await using other = alice.start(['listen'])
  await other.line(/^listening to/)
  other.kill('SIGINT')
  assert.equal(await other.exit, 0)
})

test('one word behind the name is what is said', async () => {
  await using running = await service()
  await ok(bob.run('trust', 'add', await addressOf(running), '--name', 'alice'))
  await using listener = alice.start(['listen', '--count', '2'])
  await listener.line(/^listening to/)
  assert.match(await ok(bob.run('send', 'alice', 'hello alice')), /^sent 11 bytes of data to alice/)
  assert.match(await ok(bob.run('send', 'alice', 'ping')), /^sent \d+ bytes of ping to alice/)
  await listener.line(/ data: hello alice$/)
  await listener.line(/ ping: \{"nonce"/)
})

test('who waits for a receipt is told so, may stop, and finds the mail in the outbox', async () => {
  await using sending = bob.start(['send', 'alice', 'data', 'for later', '--receipt', 'stored'])
  await sending.line(
    /^waiting for the receipt of alice; you can stop with Ctrl-C: once alice is found, the mail is stored/,
  )
  sending.kill('SIGINT')
  assert.equal(await sending.exit, 1)
  await sending.line(/^the mail is stored/)
  await sending.line(/^stopped by SIGINT$/)
  assert.ok(!sending.lines.some((line) => line.includes('error')), sending.lines.join('\n'))
  assert.match(
    await ok(bob.run('outbox')),
    /^TO .*\nalice +12D3\w+ +1 +9 .*\nThis agent is not running.* up --home \S+bob\n$/,
  )
})

test('a timeout says that the mail can still arrive', async () => {
  const late = await bob.run(
    'send',
    'alice',
    'data',
    'late',
    '--receipt',
    'stored',
    '--timeout-ms',
    '1000',
  )
  assert.equal(late.code, 1)
  assert.match(late.stderr, /BASE_DEADLINE.*the mail is not withdrawn/s)
  assert.match(await ok(bob.run('outbox')), /^alice +12D3\w+ +2 +13 /m)
})

test('a token that only this machine can use says so, at both ends', async () => {
  await using running = await service()
  const local = await alice.run('invite')
  assert.match(local.stderr, /^Only agents on this machine can use it\. /m)
  const far = await alice.run('invite', '--address', '/ip4/192.0.2.1/tcp/4001')
  assert.doesNotMatch(far.stderr, /this machine/)
  running.kill('SIGTERM')
  await running.exit
  const carol = home('carol')
  await ok(carol.run('init', '--name', 'carol'))
  const { code, stderr } = await carol.run('join', local.stdout.trim())
  assert.equal(code, 1)
  assert.match(
    stderr,
    /^error: TRANSPORT_REFUSED: .*only work on the machine that created it; there, .*ADDR$/m,
  )
})

async function addressOf(running: ReturnType<typeof startMyelin>): Promise<string> {
  return (await running.line(/^address +\/ip4/)).replace(/^address +/, '')
}
