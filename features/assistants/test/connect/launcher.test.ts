// The launcher in a real shell, with scripts that stand for Node.js and say how they were called.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { launcherText } from '../../src/feature/connect/launcher-text.ts'

function machine(t: TestContext) {
  const root = mkdtempSync(join(tmpdir(), "myelin o'launcher $x-"))
  t.after(() => rmSync(root, { recursive: true }))
  const put = (path: string, text = '') => {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), text, { mode: 0o755 })
  }
  const program = (path: string, version = '') =>
    put(path, `#!/bin/sh\n[ "$1" = --version ] && echo ${version} || echo "$0" "$@"\n`)
  const launch = (paths: readonly string[], PATH = join(root, 'bin')) => {
    const [first = '', ...words] = paths.map((path) => join(root, path))
    const own = { program: first, words }
    put('run', launcherText({ lasting: own, real: own, nodeMajor: 26 }))
    const options = { cwd: root, env: { PATH }, encoding: 'utf8' } as const
    const { status, stdout, stderr } = spawnSync('/bin/sh', ['run', 'mcp', 'a b'], options)
    return `${status} ${stdout}${stderr}`.replaceAll(`${root}/`, '').trim()
  }
  return { put, program, launch }
}

test('the launcher starts the Node.js and the Myelin that wrote it', (t) => {
  const { put, program, launch } = machine(t)
  for (const path of ['own/node', 'bin/node']) program(path, 'v26.1.0')
  put('main.mjs')
  assert.equal(launch(['own/node', 'main.mjs']), '0 own/node main.mjs mcp a b')
})

test('after an upgrade with nvm or asdf, it takes a version that is new enough', (t) => {
  const { put, program, launch } = machine(t)
  for (const version of ['v18.0.0', 'v27.0.1']) program(`nvm/${version}/bin/node`, version)
  program('bin/node', 'v18.0.0')
  put('nvm/v27.0.1/lib/main.mjs')
  assert.equal(
    launch(['nvm/v26.1.0/bin/node', 'nvm/v26.1.0/lib/main.mjs']),
    '0 nvm/v27.0.1/bin/node nvm/v27.0.1/lib/main.mjs mcp a b',
  )
})

test('what has moved is looked for on PATH', (t) => {
  const { put, program, launch } = machine(t)
  program('bin/node', 'v24.15.0')
  program('bin/myelin')
  put('main.mjs')
  assert.equal(launch(['gone/node', 'main.mjs']), '0 bin/node main.mjs mcp a b')
  assert.equal(launch(['bin/node', 'gone/main.mjs']), '0 bin/myelin mcp a b')
  assert.equal(launch(['gone/myelin']), '0 bin/myelin mcp a b')
})

test('it runs nothing from the working folder, and says what to do if Myelin is gone', (t) => {
  const { program, launch } = machine(t)
  for (const path of ['myelin', 'node', 'bin/myelin']) program(path, 'v26.1.0')
  assert.match(launch(['gone/node', 'gone/main.mjs'], ':.:bin'), /^127 .*run: myelin connect$/)
})
