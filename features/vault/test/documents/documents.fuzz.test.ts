import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Vault } from '@myelin/vault'
import { openDocument, type VaultDocument } from '@myelin/vault/documents'
import * as fc from 'fast-check'
import { meet } from '../copies.ts'
import { editors, storedText, textOf, write } from './editors.ts'

const kinds = 'insert insert insert delete meet meet snapshot clean reopen'.split(' ')
const step = fc.record({ kind: fc.constantFrom(...kinds), who: fc.nat(2), at: fc.nat(99) })

test('with absences, snapshots and cleaning, every copy has just the undeleted edits', async () => {
  const steps = fc.array(step, { minLength: 30, maxLength: 50 })
  const property = fc.property(steps, async (steps) => {
    const { alice, bob, carol, sync, clean } = await editors()
    const vaults = [alice, bob, carol]
    const errors: unknown[] = []
    const open = (vault: Vault) => openDocument(vault, 'plan', { onError: (e) => errors.push(e) })
    const documents = await Promise.all(vaults.map(open))
    const expected = new Set<string>()
    for (const [index, { kind, who, at }] of steps.entries()) {
      const [vault, document] = [vaults[who] as Vault, documents[who] as VaultDocument]
      const text = textOf(document)
      if (kind === 'insert') {
        const letter = String.fromCharCode(0x100 + index)
        expected.add(letter)
        await write(document, letter, at % (text.length + 1))
      } else if (kind === 'delete' && text !== '') {
        expected.delete(text.charAt(at % text.length))
        document.doc.getText('text').delete(at % text.length, 1)
        await document.save()
      } else if (kind === 'meet') meet(vault, vaults[(who + 1) % 3] as Vault)
      else if (kind === 'snapshot') await document.snapshot()
      else if (kind === 'clean') await clean(vault)
      else if (kind === 'reopen') documents[who] = await document.close().then(() => open(vault))
    }
    sync()
    const text = await storedText(alice)
    assert.deepEqual([...text].sort(), [...expected].sort())
    for (const vault of vaults) assert.equal(await storedText(vault), text)
    for (const document of documents) {
      await document.refresh()
      assert.equal(textOf(document), text)
      await document.close()
    }
    assert.deepEqual(errors, [])
  })
  await fc.assert(property, { seed: 120, numRuns: 40 })
})
