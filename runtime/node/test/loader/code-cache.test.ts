// The cache of compiled code: when it is read, and who may have written it.

import assert from 'node:assert/strict'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { CodeCache } from '../../src/loader/code-cache.ts'

const skip = process.platform === 'win32' && 'Windows has no cache'
let sources = 0

/** V8 remembers each source that this process has compiled, so no two are the same. */
function sourceOf(result: string): string {
  return `'${result}' // ${sources++}`.padEnd(3000)
}

function scene(t: TestContext) {
  const home = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'myelin-code-')))
  t.after(() => fs.rmSync(home, { recursive: true }))
  const script = join(home, 'one.script')
  const folder = join(home, '.cache/myelin/compiled/myelin-scripts')
  const run = (environment = {}) => {
    const cache = new CodeCache({ HOME: home, ...environment })
    const compiled = cache.compile(script, (text) => text)
    const result = compiled.runInThisContext()
    if (cache.isStale) cache.save()
    return { result, isCached: compiled.cachedDataRejected === false, isStale: cache.isStale }
  }
  fs.writeFileSync(script, sourceOf('own'))
  assert.deepEqual(run(), { result: 'own', isCached: false, isStale: true })
  return { home, script, folder, run, file: join(folder, fs.readdirSync(folder)[0] ?? '') }
}

test('a second run takes the compiled code, and writes it again after a day', { skip }, (t) => {
  const { run, file, folder } = scene(t)
  assert.deepEqual(run(), { result: 'own', isCached: true, isStale: false })
  assert.deepEqual(
    [fs.statSync(folder).mode & 0o777, fs.statSync(file).mode & 0o777],
    [0o700, 0o600],
  )
  fs.utimesSync(file, 1, 1)
  assert.deepEqual([run().isStale, run().isStale], [true, false])
})

test('a script that was replaced by one of the same length runs as it is now', { skip }, (t) => {
  const { run, script } = scene(t)
  fs.writeFileSync(`${script}.new`, sourceOf('new'))
  fs.renameSync(`${script}.new`, script)
  assert.deepEqual(run(), { result: 'new', isCached: false, isStale: true })
})

test('code that another user could have written or moved there is not read', { skip }, (t) => {
  const { run, home, folder, file } = scene(t)
  for (let path = folder; path !== dirname(home); path = dirname(path)) fs.chmodSync(path, 0o755)
  for (const path of [file, folder, dirname(folder), home]) {
    const { mode } = fs.statSync(path)
    for (const bit of [0o020, 0o002]) {
      fs.chmodSync(path, mode | bit)
      assert.equal(run().isCached, false, path)
    }
    fs.chmodSync(path, mode)
    assert.equal(run().isCached, true, path)
  }
  fs.renameSync(file, join(home, 'elsewhere'))
  fs.symlinkSync(join(home, 'elsewhere'), file)
  assert.equal(run().isCached, false)
})

test('a folder that the group may write does no harm behind one that it cannot pass', {
  skip,
}, (t) => {
  const { run, folder } = scene(t)
  fs.chmodSync(dirname(folder), 0o775)
  assert.equal(run().isCached, true)
})

test('the folders and files of another user are neither read nor added to', {
  skip: process.geteuid?.() !== 0 && 'only root can give files away',
}, (t) => {
  const { run, home, folder, file } = scene(t)
  for (const path of [file, folder, home]) {
    fs.chownSync(path, 12_345, 0)
    assert.equal(run().isCached, false, path)
    fs.chownSync(path, 0, 0)
  }
  fs.rmSync(join(home, '.cache'), { recursive: true })
  fs.chownSync(home, 12_345, 0)
  assert.equal(run().result, 'own')
  assert.deepEqual(fs.readdirSync(home), ['one.script'])
})

test('the variables of Node.js move the cache or turn it off', { skip }, (t) => {
  const { run, home, script } = scene(t)
  const off = { result: 'own', isCached: false, isStale: false }
  assert.deepEqual(run({ NODE_DISABLE_COMPILE_CACHE: '1' }), off)
  assert.deepEqual(run({ NODE_COMPILE_CACHE: join(script, 'no-folder') }), off)
  run({ NODE_COMPILE_CACHE: join(home, 'moved') })
  assert.equal(fs.readdirSync(join(home, 'moved/myelin-scripts')).length, 1)
})

test('the oldest files make room', { skip }, (t) => {
  const { run, folder, file } = scene(t)
  fs.rmSync(file)
  for (let i = 1; i <= 250; i += 1) {
    fs.writeFileSync(join(folder, `old-${i}`), '')
    fs.utimesSync(join(folder, `old-${i}`), i, i)
  }
  run()
  const names = fs.readdirSync(folder)
  assert.deepEqual([names.length, names.includes('old-51'), run().isCached], [200, false, true])
})
