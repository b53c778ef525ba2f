// Every rule of saving and restoring applies to the homes inside a home.

import assert from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { after, test } from 'node:test'
import { defineFeature } from '@myelin/feature'
import { createAgent, restoreFolder, saveFolder } from '@myelin/node'

const root = mkdtempSync(join(tmpdir(), 'myelin-inner-homes-'))
after(() => rmSync(root, { recursive: true, force: true }))

function put(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

function epochOf(home: string): unknown {
  using database = new DatabaseSync(join(home, 'mail/mail.db'), { readOnly: true })
  return database.prepare('SELECT hex(epoch) AS epoch FROM epoch').get()?.epoch
}

const notes = defineFeature({
  name: 'notes',
  stores: [
    { path: 'ballots', writers: 'several', save: 'never', restore: 'starts anew' },
    {
      path: 'notes',
      writers: 'several',
      restore: 'goes on',
      save: async (_from, to) => {
        writeFileSync(to, 'safe copy')
        return true
      },
    },
  ],
  restore: ({ names }) => (names.includes('notes/one') ? ['Read the notes.'] : []),
  open: () => ({
    health: () => [],
    forgetPeer: async () => ({ ended: [], remaining: [], unchecked: [] }),
    end: () => {},
  }),
})

test('homes inside homes are saved and restored as homes', { tags: ['slow'] }, async () => {
  const [home, target, folder] = [join(root, 'a'), join(root, 'saved'), join(root, 'again')]
  const inner = ['dark/shop', 'dark/shop/dark/deep']
  await (await createAgent({ home })).close()
  await using other = await createAgent({ name: 'other' })
  for (const name of inner) {
    await using agent = await createAgent({ home: join(home, name), listen: [`/memory/inner`] })
    await agent.send(other.id, 'data', new Uint8Array(1), { receipt: 'none' })
    await agent.invite()
    for (const file of ['ballots/1', 'notes/one', 'audit/old']) put(join(home, name, file), 'x')
  }
  const { left } = await saveFolder({ folder: home, target, features: [notes] })
  assert.deepEqual(left.toSorted(), inner.map((name) => `${name}/ballots/1`).sort())
  const { todo } = await restoreFolder({ from: target, folder, features: [notes] })
  for (const name of inner) {
    const restored = join(folder, name)
    assert.equal(readFileSync(join(restored, 'notes/one'), 'utf8'), 'safe copy')
    assert.notEqual(epochOf(restored), epochOf(join(home, name)))
    assert.ok(existsSync(join(restored, 'audit-until-backup/old')))
    assert.ok(todo.includes(`In the home ${restored}: Read the notes.`))
    using database = new DatabaseSync(join(restored, 'home.db'))
    const tokens = database.prepare("SELECT 1 FROM entry WHERE document = 'join-tokens.json'")
    assert.equal(tokens.all().length, 0)
  }
})

test('an error names the file that cannot be saved', async () => {
  const home = join(root, 'broken')
  put(join(home, 'dark/shop/some.sqlite'), 'this is no database, and longer than its header')
  const saving = saveFolder({ folder: home, target: join(root, 'never') })
  await assert.rejects(saving, /cannot save .*shop.some\.sqlite/)
})
