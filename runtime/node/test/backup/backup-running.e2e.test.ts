// Backups of stores that change meanwhile: items that move, files that are replaced, and large files.

import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { after, test } from 'node:test'
import { promisify } from 'node:util'
import { defineFeature, type FeatureStore } from '@myelin/feature'
import { saveFolder } from '@myelin/node'

const root = mkdtempSync(join(tmpdir(), 'myelin-backup-running-'))
after(() => rmSync(root, { recursive: true, force: true }))
const slow = { tags: ['slow'] }

function homeOf(name: string): string {
  mkdirSync(join(root, name))
  return join(root, name)
}

function storing(path: string, save: FeatureStore['save']) {
  return defineFeature({
    name: path,
    stores: [{ path, writers: 'several', save, restore: 'goes on' }],
    open: () => ({
      health: () => [],
      forgetPeer: async () => ({ ended: [], remaining: [], unchecked: [] }),
      end: () => {},
    }),
  })
}

function itemsIn(path: string): unknown[] {
  using database = new DatabaseSync(path)
  return database
    .prepare('SELECT id FROM item')
    .all()
    .map(({ id }) => id)
}

test(
  'an item that moves between two databases, in either direction, is in the backup',
  slow,
  async (t) => {
    const home = homeOf('moving')
    // The second has no name that says what it is.
    const program = `
    const open = (name) => {
      const database = new (require('node:sqlite').DatabaseSync)(name, { timeout: 5000 })
      database.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF; CREATE TABLE item (id)')
      return database
    }
    let [from, to] = [open('one.sqlite'), open('other.data')]
    from.exec('INSERT INTO item VALUES (7)')
    console.log('ready')
    setInterval(() => {
      to.exec('INSERT INTO item VALUES (7)')
      from.exec('DELETE FROM item')
      ;[from, to] = [to, from]
    }, 1)`
    const mover = spawn(process.execPath, ['-e', program], { cwd: home, timeout: 120_000 })
    t.after(() => mover.kill('SIGKILL'))
    await once(mover.stdout, 'data')
    for (let round = 0; round < 20; round += 1) {
      const target = join(root, `moved-${round}`)
      await saveFolder({ folder: home, target })
      const items = ['one.sqlite', 'other.data'].flatMap((name) => itemsIn(join(target, name)))
      assert.ok(items.includes(7), `round ${round}`)
    }
  },
)

test('files that are replaced during a backup are saved under their new names', async () => {
  const [home, target] = [homeOf('replaced'), join(root, 'replaced-backup')]
  mkdirSync(join(home, 'logs'))
  writeFileSync(join(home, 'logs/1'), 'entries')
  const save = async (from: string) => {
    if (from.endsWith('1')) renameSync(from, join(home, 'logs/2'))
    return false
  }
  await saveFolder({ folder: home, target, features: [storing('logs', save)] })
  assert.deepEqual(readdirSync(join(target, 'logs')), ['2'])
})

test('a store that is replaced all the time gives no backup that looks whole', async () => {
  const [home, target] = [homeOf('restless'), join(root, 'restless-backup')]
  mkdirSync(join(home, 'logs'))
  writeFileSync(join(home, 'logs/1'), 'entries')
  const save = async (from: string) => {
    renameSync(from, `${from}1`)
    return false
  }
  const saving = saveFolder({ folder: home, target, features: [storing('logs', save)] })
  await assert.rejects(saving, /logs change faster/)
  assert.equal(existsSync(target), false)
})

test('a store that was moved to another disk and linked is saved', {
  skip: process.platform === 'win32',
}, async () => {
  const [home, disk, target] = [homeOf('linked'), homeOf('disk'), join(root, 'linked-backup')]
  writeFileSync(join(disk, 'entry'), 'x')
  symlinkSync(disk, join(home, 'vaults'))
  symlinkSync(home, join(disk, 'circle'))
  assert.equal((await saveFolder({ folder: home, target })).files, 1)
  assert.ok(existsSync(join(target, 'vaults/entry')))
})

/** By how many MB the peak of a process rises when it takes the step with `large` after `small`. */
async function growthOf(step: string, small: string, large: string): Promise<number> {
  const program = `
    const { restoreFolder, saveFolder } = await import('@myelin/node')
    const passphrase = 'words'
    for (const folder of process.argv.slice(1)) {
      await ${step}
      console.log(process.resourceUsage().maxRSS / 1000)
    }`
  const words = ['--conditions=@myelin/source', '--input-type=module', '-e', program, small, large]
  const { stdout } = await promisify(execFile)(process.execPath, words, {
    cwd: import.meta.dirname,
  })
  const [before, peak] = stdout.split('\n')
  return Number(peak) - Number(before)
}

test(
  'the memory of an encrypted backup and its restore does not grow with the files',
  slow,
  async () => {
    const [small, large] = [1, 300].map((megabytes) => {
      const home = homeOf(`size-${megabytes}`)
      using database = new DatabaseSync(join(home, 'items.sqlite'))
      database.exec(`PRAGMA synchronous = OFF; CREATE TABLE item (id);
      WITH RECURSIVE count(at) AS (SELECT 1 UNION ALL SELECT at + 1 FROM count LIMIT ${megabytes})
      INSERT INTO item SELECT zeroblob(1000000) FROM count; PRAGMA journal_mode = WAL`)
      return home
    }) as [string, string]
    // Both peaks include the 67 MB of the key derivation, which is about as much as garbage can
    // take later. So they hardly differ, while a file that is read whole adds over 230 MB.
    for (const step of [
      "saveFolder({ folder, target: folder + '-backup', passphrase })",
      "restoreFolder({ from: folder + '-backup', folder: folder + '-again', passphrase })",
    ]) {
      const megabytes = await growthOf(step, small, large)
      assert.ok(megabytes < 120, `${step} grew by ${megabytes} MB`)
    }
    assert.deepEqual(readdirSync(large), ['items.sqlite'])
  },
)
