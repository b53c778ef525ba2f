import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { newUses } from '../docs/private-words.ts'

const found = (...lines: string[]) =>
  newUses(
    `diff --git a/x.ts b/x.ts\n--- a/x.ts\n+++ b/x.ts\n@@ -1 +1 @@\n${lines.join('\n')}\n`,
    (name) => ['judgePeer', 'peer-judge'].includes(name),
  ).map(({ text }) => text)

test('each entry of the table in CONTRIBUTING.md is refused in a new line', () => {
  const table = readFileSync('CONTRIBUTING.md', 'utf8').split('| Instead of | Write |')[1] ?? ''
  const entries = table.match(/(?<=^\| )[^|]+(?= \|)/gm)?.flatMap((cell) => cell.split(', ')) ?? []
  assert.ok(entries.length >= 12)
  for (const entry of entries)
    assert.equal(found(`+class ${entry.replaceAll('`', '')} {`).length, 1, entry)
})

test('other forms of an entry are refused too', () => {
  for (const text of [
    'sessions that rest',
    'session is resting',
    'connection has broken',
    'wished',
  ])
    assert.deepEqual(found(`+The ${text}.`), [text])
})

test('a new name is refused for any of its parts, and a name that exists may be used', () => {
  assert.deepEqual(found('+const mailDesk = new MAIL_SHELF(x.wishList)'), [
    'mailDesk',
    'MAIL_SHELF',
    'wishList',
  ])
  assert.deepEqual(found('+const heard = []', '+function judge(peer) {'), ['heard', 'judge'])
  assert.deepEqual(found(`+import { judgePeer } from './peer-authorizer.ts'`), [])
  assert.deepEqual(found('+judge({ mend: key.place }) // see `lineage`'), [])
})

test('plain English passes, and so does an edited line that keeps its word', () => {
  assert.deepEqual(found('+It takes place in place of a replaced, recommended desktop.'), [])
  assert.deepEqual(found('-The peer is judged.', '+Each peer is judged.'), [])
  assert.deepEqual(found('-It is judged.', '+It is judged and told.', '+Liars lose.'), [
    'told',
    'Liars',
  ])
})
