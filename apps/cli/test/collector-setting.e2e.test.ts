// The commands that run an agent set flags of V8 only if `limits.tuneGarbageCollection` allows it.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'

const watch = import.meta.resolve('@myelin/fixtures/command/collector-watch')

for (const isOn of [true, false])
  test(`"up", "door" and "file send" set ${isOn ? 'flags' : 'no flag'} if the file says ${isOn}`, {
    tags: ['slow'],
  }, async () => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-'))
    const cwd = folder.path
    const options = { cwd, environment: { HOME: cwd, NODE_OPTIONS: `--import=${watch}` } }
    const settings = `home = "home"\nlisten = []\n[limits]\ntuneGarbageCollection = ${isOn}\n`
    writeFileSync(join(cwd, 'myelin.toml'), settings)
    const hasFlag = (text: string) => text.includes('collector: flag')

    const door = await runMyelin(['door', '--config', 'myelin.toml'], options)
    assert.deepEqual([door.code, hasFlag(door.stderr)], [0, isOn], door.stderr)

    await using daemon = startMyelin(['up'], options)
    await daemon.line(/agent-started/)
    assert.equal(daemon.lines.some(hasFlag), isOn)

    const sent = await runMyelin(['file', 'send', 'absent', 'myelin.toml'], options)
    assert.match(sent.stderr, /absent/)
    assert.equal(hasFlag(sent.stderr), isOn, sent.stderr)
  })
