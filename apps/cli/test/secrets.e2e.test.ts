// Passwords in settings that take none: no command repeats them, in whatever form it answers.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'

const folder = mkdtempSync(join(tmpdir(), 'myelin-secrets-'))
after(() => rmSync(folder, { recursive: true }))

const url = 'redis://:hunter2@127.0.0.1:6379'

test('a refused setting is named without the password in it', async () => {
  const path = join(folder, 'a.toml')
  writeFileSync(path, `[relay]\nengine = "${url}"\n`)
  const environment = { MYELIN_RELAY__ENGINE: url }
  for (const [words, options] of [
    [['config', 'check', path], {}],
    [['config', 'check', '--json', path], {}],
    [['config', 'show'], { environment }],
    [['up', '--json', '--config', path], { environment: { MYELIN_DEBUG: '1' } }],
    [['peers', '--set', `relay.engine=${url}`], {}],
    [['peers', '--set', url], {}],
  ] as const) {
    const { code, stdout, stderr } = await runMyelin(words, { cwd: folder, ...options })
    assert.notEqual(code, 0, words.join(' '))
    assert.match(stdout + stderr, /redis:\/\/\*\*\*@127\.0\.0\.1/)
    assert.doesNotMatch(stdout + stderr, /hunter2/)
  }
})
