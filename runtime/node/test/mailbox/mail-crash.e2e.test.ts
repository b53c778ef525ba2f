// The disk fails the mailbox: processes that are killed, a power cut, a full disk, a sync that fails, a damaged file. What was
// acknowledged is there; what cannot be kept is not acknowledged, and the reason is said.

import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { type TestContext, test } from 'node:test'
import type { Agent } from '@myelin/fabric'
import { patientMs, verifies } from '@myelin/testkit'
import { mailSubject } from '../../../../lab/faults/crash/mail.ts'
import { cutIsImpossible } from '../../../../lab/faults/crash/power-cut.ts'
import { crashRounds } from '../../../../lab/faults/crash/rounds.ts'
import { createAgent } from '../../src/index.ts'

verifies('R090', 'R091')

function folderOf(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-mail-crash-'))
  t.after(() => rmSync(folder, { recursive: true }))
  return folder
}

test('three kills lose no mail that was acknowledged, and bring none again', async () => {
  const { answers, faults } = await crashRounds(mailSubject, { rounds: 3 })
  assert.deepEqual(faults, [])
  assert.ok(answers > 0)
})

test('a power cut loses no mail that was acknowledged', { skip: cutIsImpossible() }, async () => {
  const { answers, faults } = await crashRounds(mailSubject, { rounds: 3, isPowerCut: true })
  assert.deepEqual(faults, [])
  assert.ok(answers > 0)
})

let doors = 0

/** Alice with her mail in a file, and bob who sends her some. */
async function scene(file: string) {
  doors += 1
  const events: string[] = []
  const logger = {
    log: (_level: string, event: string, fields?: object) =>
      void events.push(`${event} ${JSON.stringify(fields)}`),
    child: () => logger,
  }
  const door = `/memory/mail-crash-${doors}`
  const alice = await createAgent({ name: 'alice', listen: [door], mailbox: { file }, logger })
  const bob = await createAgent({ name: 'bob' })
  await bob.join(await alice.invite({ roles: ['member'] }), { roles: ['member'] })
  return { alice, bob, events }
}

const kib = new Uint8Array(1024)

/** Sends until no receipt comes for a while; returns how many came. */
async function sendUntilSilence(from: Agent, to: Agent): Promise<number> {
  for (let stored = 0; ; stored += 1) {
    const signal = AbortSignal.timeout(patientMs(1500))
    const sent = from.send(to.id, 'data', kib, { receipt: 'stored', signal })
    if (
      !(await sent.then(
        () => true,
        () => false,
      ))
    )
      return stored
  }
}

const isRoot = process.getuid?.() === 0 && process.platform === 'linux'

test('on a full disk mail is acknowledged no more, and again when there is room; all that was is there', {
  skip: isRoot ? false : 'a small disk of its own needs root on Linux',
}, async (t) => {
  const disk = join(folderOf(t), 'disk')
  mkdirSync(disk)
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4m', 'tmpfs', disk])
  try {
    const file = join(disk, 'mail.db')
    const first = await scene(file)
    const stored = await sendUntilSilence(first.bob, first.alice)
    assert.ok(stored > 10, `${stored} were stored`)
    assert.match(first.events.join('\n'), /mailbox-failed .*cannot use the mailbox.*full/)
    // Other messages go on.
    assert.ok((await first.bob.sessions.ping(first.alice.id)) > 0)
    execFileSync('mount', ['-o', 'remount,size=32m', disk])
    const late = await first.bob.send(first.alice.id, 'data', kib, { receipt: 'stored' })
    assert.equal(late.level, 'stored')
    const { unread } = first.alice.mail.box.stats
    // What bob gave up waiting for has come too, where it had left.
    assert.ok(unread.messages > stored)
    await Promise.all([first.alice.close(), first.bob.close()])
    const second = await scene(file)
    assert.equal(second.alice.mail.box.stats.unread.messages, unread.messages)
    const receipt = await second.bob.send(second.alice.id, 'data', kib, { receipt: 'stored' })
    assert.equal(receipt.level, 'stored')
    await Promise.all([second.alice.close(), second.bob.close()])
  } finally {
    execFileSync('umount', ['-l', disk])
  }
})

test('a mailbox file that is was deleted is made anew, and mail goes on', async (t) => {
  const file = join(folderOf(t), 'mail.db')
  const { alice, bob, events } = await scene(file)
  await bob.send(alice.id, 'data', kib, { receipt: 'stored' })
  for (const name of [file, `${file}-wal`, `${file}-shm`]) rmSync(name)
  const receipt = await bob.send(alice.id, 'data', kib, { receipt: 'stored' })
  assert.equal(receipt.level, 'stored')
  assert.match(events.join('\n'), /mailbox-failed .*was deleted[\s\S]*mailbox-recovered/)
  await Promise.all([alice.close(), bob.close()])
  const again = await scene(file)
  assert.equal(again.alice.mail.box.stats.unread.messages, 1)
  await Promise.all([again.alice.close(), again.bob.close()])
})

test('a damaged file is named when the agent begins; it takes no mail, and leaves the file alone', async (t) => {
  const file = join(folderOf(t), 'mail.db')
  const first = await scene(file)
  for (let i = 0; i < 50; i += 1)
    await first.bob.send(first.alice.id, 'data', kib, { receipt: 'stored' })
  await Promise.all([first.alice.close(), first.bob.close()])
  const bytes = readFileSync(file)
  bytes.fill(0xa5, 8192 * 5, 8192 * 7)
  writeFileSync(file, bytes)
  const { alice, bob, events } = await scene(file)
  assert.match(events.join('\n'), /mailbox-failed .*damaged/)
  assert.equal(await sendUntilSilence(bob, alice), 0)
  await assert.rejects(alice.send(bob.id, 'data', kib, { receipt: 'none' }), {
    code: 'NODE_MAILBOX',
  })
  await Promise.all([alice.close(), bob.close()])
  assert.deepEqual(readFileSync(file), bytes)
})

const worker = resolve(import.meta.dirname, '../../../../lab/faults/crash/mail-worker.ts')

test('after a sync that failed nothing more is acknowledged', { skip: straceIsMissing() }, (t) => {
  const folder = folderOf(t)
  // The first syncs make the file; a later one fails, as a worn-out disk does.
  const inject = 'inject=fsync,fdatasync:error=EIO:when=20+'
  const node = [process.execPath, '--conditions=@myelin/source', worker, folder]
  const strace = ['-f', '-qq', '-o', '/dev/null', '-e', 'trace=fsync,fdatasync', '-e', inject]
  const { stdout, stderr } = spawnSync('strace', [...strace, ...node], { encoding: 'utf8' })
  assert.match(stderr, /NODE_MAILBOX|takes nothing any more/)
  const answers = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  assert.ok(answers.length > 0, 'the fault came before the first mail')
  return Promise.resolve(mailSubject.judge(folder, answers, true)).then((faults) =>
    assert.deepEqual(faults, []),
  )
})

function straceIsMissing(): string | false {
  const { status } = spawnSync('strace', ['-qq', '-o', '/dev/null', 'true'])
  return status === 0 ? false : 'strace is not here or may not trace'
}
