// A name in an error is shown, and not obeyed by the terminal.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runCli } from '../src/cli.ts'

test('an error shows the control characters of a file name', async () => {
  let said = ''
  const write = (text: unknown): boolean => {
    said += text
    return true
  }
  await runCli(['config', 'show', '--config', 'a\u001b[2J\nb\u009b.json'], {
    stdout: { write },
    stderr: { write },
    environment: { MYELIN_DEBUG: '1' },
    signal: () => new AbortController().signal,
  })
  assert.match(said, /a\\u001b\[2J\\u000ab\\u009b\.json/)
  assert.doesNotMatch(said, /[^\P{Cc}\n]/u)
})
