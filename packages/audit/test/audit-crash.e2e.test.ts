// The disk fails the audit log: processes that are killed, a power cut, a full disk, a sync that fails.

import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { batchOf, folderOf } from '@myelin/fixtures/guard/audit-scene'
import { verifies } from '@myelin/testkit'
import { auditSubject } from '../../../lab/faults/crash/audit.ts'
import { cutIsImpossible } from '../../../lab/faults/crash/power-cut.ts'
import { crashRounds } from '../../../lab/faults/crash/rounds.ts'
import { AuditDatabase } from '../src/audit-database.ts'

test('three kills lose no entry that was answered', async () => {
  verifies('R074')
  const { answers, faults } = await crashRounds(auditSubject, { rounds: 3 })
  assert.deepEqual(faults, [])
  assert.ok(answers > 0)
})

test('a power cut loses no entry that was answered', { skip: cutIsImpossible() }, async () => {
  const { answers, faults } = await crashRounds(auditSubject, { rounds: 2, isPowerCut: true })
  assert.deepEqual(faults, [])
  assert.ok(answers > 0)
})

const isRoot = process.getuid?.() === 0 && process.platform === 'linux'

test('on a full disk the log stops with the reason, and goes on when there is room', {
  skip: isRoot ? false : 'a small disk of its own needs root on Linux',
}, (t) => {
  const disk = join(folderOf(t), 'disk')
  mkdirSync(disk)
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', disk])
  try {
    const path = join(disk, 'log.db')
    let answered = 0
    {
      using log = AuditDatabase.open(path)
      const fill = () => {
        for (;;) answered = log.append(batchOf(answered, 100)).size
      }
      assert.throws(fill, { code: 'NODE_AUDIT', message: /full/ })
      // Not even after somebody has made room: what the disk has by now is not known.
      execFileSync('mount', ['-o', 'remount,size=8m', disk])
      assert.throws(() => log.append(batchOf(answered, 1)), { code: 'NODE_AUDIT' })
    }
    using log = AuditDatabase.open(path)
    assert.equal(log.size, answered)
    assert.equal(log.append(batchOf(answered, 1)).size, answered + 1)
  } finally {
    execFileSync('umount', [disk])
  }
})

const writer = resolve(import.meta.dirname, 'audit-writer.ts')

test('after a sync that failed nothing more is answered', { skip: straceIsMissing() }, (t) => {
  const path = join(folderOf(t), 'log.db')
  // The first syncs make the file; a later one fails, as a worn-out disk does.
  const inject = 'inject=fsync,fdatasync:error=EIO:when=12+'
  const node = [process.execPath, '--conditions=@myelin/source', writer, path]
  const strace = ['-f', '-qq', '-o', '/dev/null', '-e', 'trace=fsync,fdatasync', '-e', inject]
  const { stdout, stderr } = spawnSync('strace', [...strace, ...node], { encoding: 'utf8' })
  const lines = stdout.trim().split('\n')
  assert.match(lines.at(-1) ?? '', /^stopped NODE_AUDIT .*(?:I\/O|disk)/, stderr)
  const answered = lines.slice(0, -1).map(Number)
  assert.ok(answered.length > 0, 'the fault came before the first entry')
  using log = AuditDatabase.open(path)
  assert.ok(log.size >= (answered.at(-1) ?? 0))
})

function straceIsMissing(): string | false {
  const { status } = spawnSync('strace', ['-qq', '-o', '/dev/null', 'true'])
  return status === 0 ? false : 'strace is not here or may not trace'
}
