// Files and programs that a command line names.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { mib } from '@myelin/base'
import { requireProgram } from '../src/processes/process-groups.ts'
import { readFileStart, readInputFile, readProof } from '../src/proof-file.ts'

const slow = { tags: ['slow'] }
const onUnix = { ...slow, skip: process.platform === 'win32' }
const newFolder = () => mkdtempDisposableSync(join(tmpdir(), 'myelin-named-'))

test('a file is read whole up to its limit, and refused one byte beyond', slow, () => {
  using folder = newFolder()
  const [path, bytes] = [join(folder.path, 'model'), randomBytes(2 * mib + 1)]
  writeFileSync(path, bytes)
  assert.ok(bytes.equals(readInputFile(path, bytes.length)))
  assert.ok(bytes.subarray(0, mib + 1).equals(readFileStart(path, mib + 1)))
  assert.throws(() => readInputFile(path, 2 * mib), { code: 'CLI_INPUT', message: /is 2 MiB/ })
})

test('a file without a size or an end is refused', onUnix, () => {
  assert.throws(() => readInputFile('/dev/zero', mib), /too large/)
})

test('a proof that is not JSON differs from one that cannot be read', slow, () => {
  using folder = newFolder()
  const path = join(folder.path, 'proof')
  assert.throws(() => readProof(path), { code: 'CLI_INPUT', message: /check its name/ })
  assert.throws(() => readProof(folder.path), { code: 'CLI_INPUT', message: /it is a folder/ })
  for (const [text, value] of [['[1]', [1]], ['[1'], [''], ['"\xff"']] as const) {
    writeFileSync(path, text, 'latin1')
    assert.deepEqual(readProof(path), value)
  }
})

test('a program is looked for as execvp does', onUnix, () => {
  using folder = newFolder()
  mkdirSync(join(folder.path, 'folder'))
  for (const [name, mode] of Object.entries({ run: 0o700, text: 0o600, 'folder/run': 0o700 }))
    writeFileSync(join(folder.path, name), '', { mode })
  const PATH = `${folder.path}/missing:${folder.path}`
  for (const name of ['run', join(folder.path, 'folder/run')]) requireProgram(name, { PATH })
  for (const name of ['text', 'folder', 'folder/run', 'missing', ''])
    assert.throws(() => requireProgram(name, { PATH }), /check its name, its mode and PATH/, name)
  assert.throws(() => requireProgram('run --fast', { PATH }), /sh -c 'LINE'/)
})
