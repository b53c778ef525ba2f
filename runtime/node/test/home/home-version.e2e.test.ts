// A home has one version. An agent raises an earlier one, and leaves a later one alone.

import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { silentLogger as logger } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import { coreOf, createAgent, restoreFolder, saveFolder } from '@myelin/node'
import { migrateHome, readHomeVersion } from '../../../../packages/home/src/home-version.ts'

async function usedHome() {
  const folder = await mkdtempDisposable(join(tmpdir(), 'myelin-home-version-'))
  const home = join(folder.path, 'home')
  await (await createAgent({ home })).close()
  return Object.assign(folder, { home, file: join(home, 'myelin-format.json') })
}

const filesOf = (home: string) =>
  readdirSync(home, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => [name, readFileSync(join(parentPath, name))])

test('a new home has the version, and an earlier one gets it at its first start', async () => {
  await using at = await usedHome()
  assert.deepEqual(JSON.parse(readFileSync(at.file, 'utf8')), { version: 2 })
  rmSync(at.file)
  await (await createAgent({ home: at.home })).close()
  assert.deepEqual(JSON.parse(readFileSync(at.file, 'utf8')), { version: 2 })
})

test('a later home is not changed, saved or restored', async () => {
  await using at = await usedHome()
  const [target, folder] = [join(at.path, 'saved'), join(at.path, 'restored')]
  await saveFolder({ folder: at.home, target })
  const [earlier, later] = [readFileSync(at.file), '{ "version": 3 }']
  writeFileSync(at.file, later)
  const before = filesOf(at.home)
  const message = /has format 3, which a newer Myelin has written/
  await assert.rejects(createAgent({ home: at.home }), { code: 'NODE_HOME', message })
  await assert.rejects(saveFolder({ folder: at.home, target: join(at.path, 'next') }), { message })
  assert.deepEqual(filesOf(at.home), before)
  const manifest = readFileSync(join(target, 'backup.json'), 'utf8')
  writeFileSync(join(target, 'myelin-format.json'), later)
  writeFileSync(
    join(target, 'backup.json'),
    manifest.replace(hash('sha256', earlier), hash('sha256', later)),
  )
  await assert.rejects(restoreFolder({ from: target, folder }), { message })
  assert.equal(existsSync(folder), false)
})

test('a damaged version is named, and is not taken for the first', async () => {
  await using at = await usedHome()
  for (const text of ['', 'null', '{}', '{"version":"2"}', '{"version":0}']) {
    writeFileSync(at.file, text)
    await assert.rejects(createAgent({ home: at.home }), /myelin-format.json in .* is damaged/)
  }
})

test('a conversion that fails is repeated, and one that has passed is not', async () => {
  const store = memoryStore()
  const found: number[] = []
  const start = async (error?: Error) => {
    const home = { store, version: await readHomeVersion(store), folder: undefined, logger }
    await migrateHome(home, async (version) => {
      found.push(version)
      if (error) throw error
    })
  }
  await start(new Error('no room'))
  await start()
  await start()
  assert.deepEqual(found, [1, 1])
})

test('an earlier home starts on a full disk, and is converted when there is room', async () => {
  const store = memoryStore()
  await (await createAgent({ store })).close()
  await using peer = await createAgent()
  const pin = { agent: peer.id, key: '0'.repeat(64), source: 'certificate' }
  await store.put('post-quantum-pins.json', Buffer.from(JSON.stringify([pin])))
  await store.delete('myelin-format.json')
  const put = () => Promise.reject(new Error('ENOSPC'))
  await (await createAgent({ store: { ...store, put }, logger })).close()
  assert.equal(await readHomeVersion(store), 1)
  await using agent = await createAgent({ store })
  assert.deepEqual(coreOf(agent).security.access.postQuantum.pins.list(), [
    { ...pin, certifiedMs: 0 },
  ])
  assert.equal(await readHomeVersion(store), 2)
})

test('a second agent does not wait for the one that converts the home', async () => {
  await using at = await usedHome()
  const home = { store: memoryStore(), version: 1, folder: at.home, logger }
  const calls: string[] = []
  await migrateHome(home, async () => {
    calls.push('first')
    await migrateHome(home, async () => void calls.push('second'))
  })
  assert.deepEqual([calls, await readHomeVersion(home.store)], [['first'], 2])
})
