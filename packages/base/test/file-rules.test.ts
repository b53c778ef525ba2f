import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { fileNameFault, isInside, renameFile } from '../src/file-rules.ts'

function folderOf(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-file-rules-'))
  t.after(() => rmSync(folder, { recursive: true }))
  return folder
}

test('the names of devices, and a dot at the end, are refused only for Windows', async (t) => {
  const folder = folderOf(t)
  const faultOf = (name: string, system: string) => fileNameFault(join(folder, name), name, system)
  for (const name of ['con', 'NUL.txt', 'keys/com1', 'lpt9/a', 'notes.']) {
    assert.match((await faultOf(name, 'win32')) ?? '', /Windows does not allow/)
    assert.equal(await faultOf(name, 'darwin'), undefined)
  }
  for (const name of ['console', 'a.con', 'com'])
    assert.equal(await faultOf(name, 'win32'), undefined)
})

test('a name that leads to a file in another case is refused where case is ignored', async (t) => {
  const folder = folderOf(t)
  writeFileSync(join(folder, 'shop'), '')
  // On Linux, a link does what the other systems do by themselves.
  if (process.platform === 'linux') symlinkSync('shop', join(folder, 'Shop'))
  const faultOf = (name: string, system: string) => fileNameFault(join(folder, name), name, system)
  assert.match((await faultOf('Shop', 'darwin')) ?? '', /takes "Shop" for "shop"/)
  assert.equal(await faultOf('shop', 'darwin'), undefined)
  assert.equal(await faultOf('Shop', 'linux'), undefined)
})

test('a rename for Windows happens once, and passes on a fault that is no busy file', async (t) => {
  const folder = folderOf(t)
  const [from, to] = [join(folder, 'a'), join(folder, 'b')]
  writeFileSync(from, '')
  await renameFile(from, to, 'win32')
  assert.deepEqual(readdirSync(folder), ['b'])
  await assert.rejects(renameFile(from, to, 'win32'), { code: 'ENOENT' })
})

test('a path is inside a folder by its whole names', { tags: ['slow'] }, () => {
  for (const folder of ['/a/b', '/a/b/']) {
    for (const path of ['/a/b', '/a/b/', '/a/b/c', '/a/b/..c', '/a/c/../b/d'])
      assert.ok(isInside(folder, path), path)
    for (const path of ['/', '/a', '/a/bc', '/a/b/..', '/a/b/c/../../d'])
      assert.ok(!isInside(folder, path), path)
  }
  assert.ok(isInside('/', '/a'))
})
