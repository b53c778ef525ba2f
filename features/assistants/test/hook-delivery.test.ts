import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { LetterLine } from '@myelin/assistants'
import { VirtualClock } from '@myelin/testkit'
import { isCodexOneShot } from '../src/feature/connect/codex-command.ts'
import { HookNotices } from '../src/feature/control/hook-notices.ts'

test('only the subcommands of Codex make a session one that ends by itself', () => {
  const cases: readonly (readonly [readonly string[], boolean])[] = [
    [['codex', 'please review the last commit'], false],
    [['codex', 'review the last commit'], false],
    [['codex', '--profile', 'review'], false],
    [['codex', '--', 'exec'], false],
    [['/bin/sh', '/opt/codex', 'resume', '--last', 'exec'], false],
    [['vim', 'codex', 'exec'], false],
    [['codex', 'review', '--base', 'main'], true],
    [['/Users/A B/bin/codex', '-m', 'o3', '--search', 'e', 'fix it'], true],
    [['node', '--no-warnings', '/usr/lib/codex.js', '--cd=/tmp', 'exec'], true],
  ]
  for (const [words, expected] of cases) {
    const command = words.join(' ')
    assert.equal(isCodexOneShot([{ command, words }]), expected, command)
    assert.equal(isCodexOneShot([{ command }]), expected, `${command}, as ps shows it`)
  }
  assert.equal(isCodexOneShot([{ command: 'codex' }, { command: 'codex exec' }]), false)
})

test('the letters of a hook that fails, dies or hangs are announced again', async () => {
  const clock = new VirtualClock(0)
  const again: number[] = []
  const announceAgain = async (cursors: readonly number[]) => void again.push(...cursors)
  using notices = new HookNotices({ announceAgain }, clock)
  const add = (hook: number, cursor: number) => notices.add(hook, [{ cursor } as LetterLine])
  add(process.pid, 1)
  notices.settle(process.pid, { isDelivered: true })
  add(process.pid, 2)
  notices.settle(process.pid, { isDelivered: false })
  add(process.pid, 4)
  // No system has a process with this number.
  add(2 ** 31 - 1, 3)
  await clock.advance(1000)
  assert.deepEqual(again, [2, 3])
  await clock.advance(60_000)
  assert.deepEqual(again, [2, 3, 4])
})
