// Mail by the commands, between processes of their own: sent while the other is not there, read at leisure, proved offline.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { attachAgent } from '@myelin/node'

const root = mkdtempSync(join(tmpdir(), 'myelin-mail-'))
after(() => rmSync(root, { recursive: true }))

/** The home of an agent; `run` gives the document and the code of a command. */
function home(name: string) {
  const cwd = join(root, name)
  mkdirSync(cwd)
  return {
    cwd,
    run: async (...words: string[]) => {
      const { code, stdout, stderr } = await runMyelin([...words, '--json'], { cwd })
      assert.ok(stdout !== '', `${words.join(' ')}: ${stderr}`)
      return { code, ...JSON.parse(stdout) }
    },
    up: async () => {
      const running = startMyelin(['up', '--json', '--listen', '/ip4/127.0.0.1/tcp/0'], { cwd })
      const ready = JSON.parse(await running.line(/"event":"ready"/)) as { addresses: string[] }
      return { running, address: ready.addresses[0] ?? '' }
    },
  }
}

test('mail waits for an agent that is away, is read later, and its receipt convinces strangers', {
  tags: ['slow'],
}, async () => {
  const [alice, bob] = [home('alice'), home('bob')]
  await alice.run('init', '--name', 'alice')
  await bob.run('init', '--name', 'bob')
  {
    const { running } = await alice.up()
    await using _running = running
    const { token } = await alice.run('invite')
    await bob.run('join', token)
    const sent = await bob.run(
      'send',
      'alice',
      'data',
      'hello',
      '--receipt',
      'stored',
      '--priority',
      'high',
    )
    assert.deepEqual([sent.receipt.level, sent.receipt.signer], ['stored', sent.agent])
    writeFileSync(join(bob.cwd, 'content'), 'hello')
    const proof = ['receipt', 'verify', sent.receipt.encoded, '--type', 'data', '--payload']
    assert.equal((await bob.run(...proof, 'content')).isGenuine, true)
    writeFileSync(join(bob.cwd, 'content'), 'help')
    const refused = await bob.run(...proof, 'content')
    assert.deepEqual([refused.code, refused.fault], [1, 'receipt_other_mail'])
    assert.equal((await bob.run('explain', 'alice')).paths[0].name, 'direct')
  }
  // Nobody is there: the mail stays with bob, who has nothing in writing.
  await bob.run('send', 'alice', 'data', 'later', '--receipt', 'none')
  const first = await alice.run('inbox')
  assert.deepEqual(
    first.mails.map(({ payload }: { payload: string }) => payload),
    ['hello'],
  )
  assert.equal((await alice.run('inbox', '--ack', String(first.mails[0].cursor))).code, 0)
  assert.equal((await alice.run('inbox', '--ack', String(first.mails[0].cursor))).code, 1)
  assert.equal((await alice.run('inbox')).unread.messages, 0)
  assert.equal((await alice.run('inbox', '--all')).mails.length, 1)
  assert.deepEqual(await alice.run('dead-letters'), { code: 0, letters: [], count: 0 })
})

test('other content under a used key fails the command and an attached program', {
  tags: ['slow'],
}, async () => {
  const [carol, dave] = [home('carol'), home('dave')]
  await carol.run('init', '--name', 'carol')
  const { agent } = await dave.run('init', '--name', 'dave')
  await carol.run('trust', 'add', agent)
  const { running } = await carol.up()
  await using _running = running
  const send = (text: string) =>
    runMyelin(['send', agent, 'data', text, '--receipt', 'none', '--key', 'order'], carol)
  assert.equal((await send('tea')).code, 0)
  const failed = await send('ale')
  assert.deepEqual([failed.code === 0, /other content/.test(failed.stderr)], [false, true])

  await using attached = await attachAgent({ home: join(carol.cwd, '.myelin') })
  const sending = attached.mail.send(agent, 'json', 'rum', {
    receipt: 'none',
    idempotencyKey: 'order',
  })
  await assert.rejects(sending, { code: 'FABRIC_KEY_REUSED' })
})

test('mail for an agent that never comes is cancelled, and all dead letters end at once', {
  tags: ['slow'],
}, async () => {
  const [erin, frank] = [home('erin'), home('frank')]
  await erin.run('init', '--name', 'erin')
  const { agent } = await frank.run('init', '--name', 'frank')
  await erin.run('trust', 'add', agent)
  for (const text of ['tea', 'ale'])
    await erin.run('send', agent, 'data', text, '--receipt', 'none')
  assert.equal((await erin.run('outbox', '--cancel', agent)).count, 2)
  assert.equal((await erin.run('dead-letters', '--retry', 'all')).count, 0)
  assert.equal((await erin.run('dead-letters', '--remove', 'all')).count, 2)
  assert.equal((await erin.run('dead-letters')).count, 0)
  assert.deepEqual((await erin.run('outbox')).recipients, [])
})
