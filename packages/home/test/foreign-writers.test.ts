// An agent's home and its mesh key count only where nobody else can write them.

import assert from 'node:assert/strict'
import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { utf8Encode } from '@myelin/base'
import { systemRandom, writeFileAtomic } from '@myelin/base/system'
import { MeshKey } from '@myelin/identity'
import { openHome } from '../src/home.ts'
import { openMeshKey } from '../src/mesh-key-file.ts'

const skip = process.platform === 'win32' && 'this system has no modes of that kind'
const folder = mkdtempSync(join(tmpdir(), 'myelin-writers-'))
after(() => rmSync(folder, { recursive: true }))

const place = (name: string, mode = 0o700) => {
  const path = join(folder, name)
  mkdirSync(path)
  chmodSync(path, mode)
  return path
}
const open = async (path: string) => {
  const home = await openHome({ path, random: systemRandom })
  await home.close()
  return home.keys.agent
}

test('a home that others can write is refused, with the command that mends it', {
  skip,
}, async () => {
  const home = place('loose')
  const agent = await open(home)
  chmodSync(home, 0o777)
  await assert.rejects(open(home), (error: Error & { code: string }) => {
    assert.equal(error.code, 'NODE_HOME')
    assert.match(error.message, /can be written by others .*run: chmod go-w .*loose$/)
    return true
  })
  chmodSync(home, 0o755)
  assert.equal(await open(home), agent)
})

test('a home is not made where others could put another in its place', { skip }, async () => {
  const shared = place('shared', 0o777)
  await assert.rejects(
    open(join(shared, 'home')),
    /lies in .*shared, which can be written by others/,
  )
  // As /tmp is.
  chmodSync(shared, 0o1777)
  await open(join(shared, 'home'))
  const made = join(folder, 'new', 'home')
  await open(made)
  assert.equal(statSync(made).mode & 0o777, 0o700)
})

test('root opens the home of a service, unless others than that can write it', {
  skip: process.getuid?.() !== 0 && 'only root makes files for others',
}, async () => {
  const home = place('service')
  chownSync(home, 12_345, 12_345)
  await open(home)
  chmodSync(home, 0o777)
  await assert.rejects(open(home), /can be written by others/)
})

test('a mesh key counts only in a folder of our own', { skip }, async () => {
  const home = place('mesh')
  const path = join(home, 'mesh.key')
  using key = MeshKey.generate(systemRandom)
  await writeFileAtomic(path, utf8Encode(`${key.toText()}\n`))
  using found = await openMeshKey(path, systemRandom)
  assert.equal(found.toText(), key.toText())
  chmodSync(home, 0o777)
  await assert.rejects(openMeshKey(path, systemRandom), (error: Error & { code: string }) => {
    assert.equal(error.code, 'NODE_MESH')
    assert.match(error.message, /lies in .*mesh, which can be written by others .*chmod go-w/)
    assert.ok(!error.message.includes(key.toText()))
    return true
  })
})
