// The founder of a vault is restored from a backup, which lacks the revocations since.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { createAgent, restoreFolder, saveFolder } from '@myelin/node'

test('a restore says that revoked members of a vault are back', { tags: ['slow'] }, async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'myelin-restored-'))
  t.after(() => rmSync(root, { recursive: true }))
  const [home, from, folder] = [join(root, 'home'), join(root, 'saved'), join(root, 'again')]
  await using ben = await createAgent()
  {
    await using ann = await createAgent({ home })
    const vault = await ann.vault.create('notes')
    await vault.permit(ben.id, [{ may: ['read'] }])
    await saveFolder({ folder: home, target: from })
    await vault.permit(ben.id, [])
  }
  const { todo } = await restoreFolder({ from, folder })
  await using ann = await createAgent({ home: folder })
  assert.equal((await ann.vault.get('notes')).may(ben.id, 'read'), true)
  assert.match(todo.join('\n'), /myelin vault revoke/)
})
