import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '@myelin/testkit'
import type { Vault } from '@myelin/vault'
import { openDocument } from '@myelin/vault/documents'
import * as Y from 'yjs'
import { meet, pull } from '../copies.ts'
import { editors, failing, storedText, textOf, write } from './editors.ts'

const large = 'x'.repeat(1_200_000)
const keyOf = (digit: string) => `plan/yjs-${digit.repeat(32)}-0-1`
const holds = (vault: Vault, text: string) =>
  vault.keys().some((key) => Buffer.from(vault.get(key) as Uint8Array).includes(text))

test('additions to a list and edits of a text merge after an absence', async () => {
  const { alice, bob, sync } = await editors()
  await using first = await openDocument(alice, 'plan')
  await using second = await openDocument(bob, 'plan')
  assert.ok(first.doc instanceof Y.Doc)
  await write(first, 'the plan')
  sync()
  await eventually(() => textOf(second) === 'the plan')
  first.doc.getArray('steps').push(['build'])
  second.doc.getArray('steps').push(['test'])
  await Promise.all([write(first, 'new ', 4), write(second, ' of Bob')])
  sync()
  for (const document of [first, second]) {
    await document.refresh()
    assert.equal(textOf(document), 'the new plan of Bob')
    assert.deepEqual(document.doc.getArray('steps').toArray().sort(), ['build', 'test'])
  }
})

test('concurrent snapshots and cleaning keep the edits of a member that was away', async () => {
  const { alice, bob, carol, sync, clean } = await editors()
  await using first = await openDocument(alice, 'plan')
  await write(first, 'b')
  sync()
  await using second = await openDocument(bob, 'plan')
  await using third = await openDocument(carol, 'plan')
  await write(third, ' away')
  await Promise.all([write(first, 'a', 0), write(second, '>', 0)])
  await clean(alice)
  await Promise.all([first.snapshot(), second.snapshot()])
  meet(alice, bob)
  for (const vault of [alice, bob]) await clean(vault)
  sync()
  for (const vault of [alice, bob, carol]) assert.match(await storedText(vault), /^(a>|>a)b away$/)
  assert.equal(alice.keys().length, 3)
  await first.snapshot()
  assert.equal(alice.keys().length, 1)
})

test('a snapshot keeps insertions and deletions that wait for an earlier update', async () => {
  const { alice } = await editors()
  const source = new Y.Doc()
  const updates: Uint8Array[] = []
  source.on('update', (update) => updates.push(update))
  source.getText('text').insert(0, 'one')
  source.getText('text').insert(3, ' two')
  source.getText('text').delete(0, 1)
  await alice.set(keyOf('2'), updates[1])
  await alice.set(keyOf('3'), updates[2])
  await using plan = await openDocument(alice, 'plan')
  await plan.snapshot()
  assert.equal(alice.keys().length, 1)
  await alice.set(keyOf('1'), updates[0])
  assert.equal(await storedText(alice), 'ne two')
})

test('a snapshot holds no deleted text, even if an undo manager keeps it', async () => {
  const { alice } = await editors()
  await using plan = await openDocument(alice, 'plan')
  const undo = new Y.UndoManager(plan.doc.getText('text'))
  await write(plan, 'open secret')
  undo.stopCapturing()
  plan.doc.getText('text').delete(4, 7)
  await plan.save()
  assert.ok(holds(alice, 'secret'))
  await plan.snapshot()
  assert.ok(holds(alice, 'open') && !holds(alice, 'secret'))
})

test('a snapshot is taken after 256 updates', async () => {
  const { alice } = await editors()
  await using plan = await openDocument(alice, 'plan')
  for (let count = 0; count < 260; count += 1) await write(plan, '.')
  await plan.close()
  assert.ok(alice.keys().length <= 5)
  assert.equal(await storedText(alice), '.'.repeat(260))
})

test('a large snapshot that fails at any write leaves the document whole', async () => {
  const { alice } = await editors()
  const allowed = { writes: Number.POSITIVE_INFINITY }
  await using plan = await openDocument(failing(alice, allowed), 'plan')
  await write(plan, large)
  for (const writes of [0, 2, 4]) {
    allowed.writes = writes
    await assert.rejects(plan.snapshot(), /disk is full/)
    assert.ok((await storedText(alice)) === large)
  }
  allowed.writes = 5
  await plan.snapshot()
  assert.ok((await storedText(alice)) === large)
})

test('a snapshot replaces more keys than one transaction holds', async () => {
  const { alice } = await editors()
  const name = 'n'.repeat(960)
  const empty = Y.encodeStateAsUpdate(new Y.Doc())
  const keys = Array.from({ length: 1100 }, (_, at) => `${at}`.padStart(32, '0'))
  await Promise.all(keys.map((id) => alice.set(`${name}/yjs-${id}-0-1`, empty)))
  await using plan = await openDocument(alice, name)
  await plan.snapshot()
  assert.equal(alice.keys().length, 1)
  await assert.rejects(openDocument(alice, `${name}n`), { code: 'VAULT_INPUT' })
})

test('an edit that was not stored is reported, and is stored with the next one', async () => {
  const { alice } = await editors()
  const [allowed, errors] = [{ writes: 0 }, [] as unknown[]]
  const onError = (error: unknown) => void errors.push(error)
  await using plan = await openDocument(failing(alice, allowed), 'plan', { onError })
  await assert.rejects(write(plan, 'one'), /disk is full/)
  assert.equal(errors.length, 0)
  plan.doc.getText('text').insert(3, ' two')
  await eventually(() => errors.length === 1)
  allowed.writes = 1
  await write(plan, ' three')
  assert.equal(await storedText(alice), 'one two three')
  await plan.close()
  await assert.rejects(write(plan, ' late'), { code: 'VAULT_STORE' })
})

test('a reader follows a document, and cannot save or close with an edit', async () => {
  const { alice, carol, sync } = await editors({ may: ['read'] })
  await using plan = await openDocument(alice, 'plan')
  const read = await openDocument(carol, 'plan')
  await write(plan, 'news')
  sync()
  await eventually(() => textOf(read) === 'news')
  await read.save()
  await assert.rejects(read.snapshot(), { code: 'VAULT_FORBIDDEN' })
  await assert.rejects(write(read, '!'), { code: 'VAULT_FORBIDDEN' })
  await assert.rejects(read.close(), { code: 'VAULT_FORBIDDEN' })
})

test('a writer that is limited to the name and a slash edits that document alone', async () => {
  const { alice, carol, sync } = await editors({ may: ['read', 'write'], prefix: 'plan/' })
  await using plan = await openDocument(carol, 'plan')
  await write(plan, 'mine')
  await plan.snapshot()
  sync()
  assert.equal(await storedText(alice), 'mine')
  const other = await openDocument(carol, 'plans')
  await assert.rejects(write(other, 'not mine'), { code: 'VAULT_FORBIDDEN' })
  await assert.rejects(other.close())
})

test('documents and entries whose keys begin alike stay apart', async () => {
  const { alice } = await editors()
  const names = ['plan', 'plan2', 'plan/notes', 'plan/yjs-', keyOf('0')]
  await alice.set('plan/yjs-note', 'plain')
  for (const name of names) {
    await using document = await openDocument(alice, name)
    await write(document, name)
  }
  await using plan = await openDocument(alice, 'plan')
  await plan.snapshot()
  assert.equal(await storedText(alice), 'plan')
  await plan.delete()
  for (const name of names) assert.equal(await storedText(alice, name), name === 'plan' ? '' : name)
  assert.equal(alice.keys().length, names.length)
})

test('invalid updates are reported and skipped, and no snapshot deletes them', async () => {
  const { alice } = await editors()
  const source = new Y.Doc()
  source.getText('text').insert(0, 'cut off')
  await alice.set(keyOf('1'), Y.encodeStateAsUpdate(source).subarray(0, -1))
  await alice.set(keyOf('2'), 'no bytes')
  const errors: string[] = []
  const onError = (error: unknown) => void errors.push(Object(error).code)
  await using plan = await openDocument(alice, 'plan', { onError })
  await write(plan, 'sound')
  await plan.snapshot()
  assert.deepEqual(errors, ['VAULT_UNREADABLE', 'VAULT_UNREADABLE'])
  assert.equal(await storedText(alice), 'sound')
  assert.equal(alice.keys().length, 3)
})

test('an open document goes on after cleaning has reset its feed', async () => {
  const { alice, bob, clean } = await editors()
  await using plan = await openDocument(alice, 'plan')
  await using follower = await openDocument(bob, 'plan')
  await write(plan, 'one')
  await write(plan, ' two')
  await plan.snapshot()
  await clean(alice)
  pull(bob, alice)
  await eventually(() => textOf(follower) === 'one two')
})

test('an edit that builds on text which the vault has dropped stores that text again', async () => {
  const { alice, bob, carol, carolId } = await editors()
  await using plan = await openDocument(bob, 'plan')
  await using revoked = await openDocument(carol, 'plan')
  await write(plan, 'Bob ')
  meet(bob, carol)
  await revoked.refresh()
  await write(revoked, 'Carol ')
  const [, dropped = ''] = carol.keys().toSorted((a) => (bob.get(a) === undefined ? 1 : -1))
  meet(bob, carol)
  await plan.refresh()
  await alice.permit(carolId, [{ may: ['read'] }])
  // Whether or not the revocation drops it, the entry is gone.
  await bob.delete(dropped)
  meet(alice, bob)
  await plan.refresh()
  assert.equal(await storedText(bob), 'Bob ')
  await write(plan, 'again')
  assert.equal(await storedText(bob), 'Bob Carol again')
})

test('an edit of a document that was deleted meanwhile is refused', async () => {
  const { alice, bob, sync } = await editors()
  await using plan = await openDocument(alice, 'plan')
  await write(plan, 'old')
  sync()
  const other = await openDocument(bob, 'plan')
  await plan.delete()
  sync()
  await other.refresh()
  await assert.rejects(write(other, ' more'), /was deleted/)
  await assert.rejects(other.close(), /was deleted/)
  assert.deepEqual(bob.keys(), [])
})

test('a transaction of the vault can await a save', async () => {
  const { alice } = await editors()
  await using plan = await openDocument(alice, 'plan')
  const { promise: edited, resolve } = Promise.withResolvers<void>()
  const done = alice.transaction(() => edited.then(() => plan.save()))
  plan.doc.getText('text').insert(0, 'inside')
  resolve()
  await done
  assert.equal(await storedText(alice), 'inside')
})

test('a reader writes nothing when Yjs removes the formatting that two members have doubled', async () => {
  const { alice, bob, carol, sync } = await editors({ may: ['read'] })
  await using first = await openDocument(alice, 'plan')
  await write(first, 'bold text')
  sync()
  await using second = await openDocument(bob, 'plan')
  await using read = await openDocument(carol, 'plan')
  assert.equal(textOf(read), 'bold text')
  for (const document of [first, second]) {
    document.doc.getText('text').format(0, 4, { bold: true })
    await document.save()
  }
  sync()
  await read.refresh()
  const delta = [{ insert: 'bold', attributes: { bold: true } }, { insert: ' text' }]
  assert.deepEqual(read.doc.getText('text').toDelta(), delta)
  await read.save()
})

const relayedEdits = {
  insertion: [(text: Y.Text) => text.insert(5, ' second'), 'first second'],
  deletion: [(text: Y.Text) => text.delete(0, 2), 'rst'],
} as const

for (const [kind, [edit, expected]] of Object.entries(relayedEdits))
  for (const isClosedEarly of [false, true])
    test(`a relayed ${kind} that waits for text of the vault is stored ${isClosedEarly ? 'before' : 'when'} that arrives`, async () => {
      const { alice, bob, sync } = await editors()
      await using server = await openDocument(alice, 'plan')
      await using member = await openDocument(bob, 'plan')
      const editor = new Y.Doc()
      await write(member, 'first')
      Y.applyUpdate(editor, Y.encodeStateAsUpdate(member.doc))
      editor.on('update', (update) => Y.applyUpdate(server.doc, update, 'socket'))
      edit(editor.getText('text'))
      if (isClosedEarly) await server.close()
      sync()
      if (!isClosedEarly) {
        await server.refresh()
        assert.equal(textOf(server), expected)
        await server.save()
      }
      assert.equal(await storedText(alice), expected)
    })

for (const isReversed of [false, true])
  test(`many relayed edits that wait are all stored${isReversed ? ', also in reverse' : ', each once'}`, async () => {
    const { alice, bob, sync } = await editors()
    await using server = await openDocument(alice, 'plan')
    await using member = await openDocument(bob, 'plan')
    const [editor, updates] = [new Y.Doc(), [] as Uint8Array[]]
    await write(member, 'first')
    Y.applyUpdate(editor, Y.encodeStateAsUpdate(member.doc))
    editor.on('update', (update) => updates.push(update))
    for (let at = 0; at < 40; at += 1) editor.getText('text').insert(5, `${at}`.padEnd(100))
    for (const update of isReversed ? updates.toReversed() : updates) {
      Y.applyUpdate(server.doc, update, 'socket')
      await server.save()
    }
    await server.close()
    const bytes = alice.keys().reduce((sum, key) => sum + (alice.get(key) as Uint8Array).length, 0)
    if (!isReversed) assert.ok(bytes < 10_000, `${bytes} bytes`)
    sync()
    assert.equal(await storedText(alice), editor.getText('text').toString())
  })

test('formatting that an observer removes from arriving text is stored', async () => {
  const { alice } = await editors()
  await using plain = await openDocument(alice, 'plan')
  await using other = await openDocument(alice, 'plan')
  const text = plain.doc.getText('text')
  text.observe(({ transaction }) => transaction.local || text.format(0, 4, { bold: null }))
  other.doc.getText('text').insert(0, 'bold', { bold: true })
  await other.save()
  await plain.refresh()
  await plain.save()
  await using stored = await openDocument(alice, 'plan')
  assert.deepEqual(stored.doc.getText('text').toDelta(), [{ insert: 'bold' }])
})

test('undo takes back only own edits', async () => {
  const { alice } = await editors()
  await using own = await openDocument(alice, 'plan')
  await using other = await openDocument(alice, 'plan')
  const undoing = new Y.UndoManager(own.doc.getText('text'))
  await write(own, 'mine. ')
  await other.refresh()
  await write(other, 'theirs.')
  await own.refresh()
  undoing.undo()
  await own.save()
  assert.equal(await storedText(alice), 'theirs.')
})
