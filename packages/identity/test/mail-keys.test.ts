// Mail keys: they survive a restart, change every week, and are gone when no record names them any more.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Store, utf8Decode, utf8Encode } from '@myelin/base'
import { memoryStore, systemRandom } from '@myelin/base/system'
import { AgentKeys, MailKeys } from '@myelin/identity'
import { mailKeyPeriodMs, mailKeysMax, recordLifetimeMs } from '../src/limits.ts'
import { mailKeyId } from '../src/mail/mail-keys.ts'

const random = systemRandom
const keys = AgentKeys.generate(random)
const dayMs = 24 * 3_600_000

test('the key is the same after a restart, and each agent has its own', async () => {
  const store = memoryStore()
  const first = await MailKeys.open(keys, { store, random }, 0)
  const again = await MailKeys.open(keys, { store, random }, 1)
  assert.deepEqual(again.current, first.current)
  const other = await MailKeys.open(keys, { store: memoryStore(), random }, 0)
  assert.notDeepEqual(other.current, first.current)
})

test('a key is replaced after a week, and deleted when the last record with it has expired', async () => {
  const store = memoryStore()
  const mailKeys = await MailKeys.open(keys, { store, random }, 0)
  const id = mailKeyId(mailKeys.current.publicKey)
  assert.equal(await mailKeys.renew(mailKeyPeriodMs - 1), false)
  assert.equal(await mailKeys.renew(mailKeyPeriodMs), true)
  assert.notDeepEqual(mailKeyId(mailKeys.current.publicKey), id)
  // A record signed just before names it for as long as it is valid.
  const lastMs = mailKeyPeriodMs + recordLifetimeMs
  for (let atMs = mailKeyPeriodMs; atMs <= lastMs; atMs += dayMs) {
    await mailKeys.renew(atMs)
    assert.ok(mailKeys.find(id), `day ${atMs / dayMs}`)
  }
  await mailKeys.renew(lastMs + dayMs)
  assert.equal(mailKeys.find(id), undefined)
  const again = await MailKeys.open(keys, { store, random }, lastMs + dayMs)
  assert.equal(again.find(id), undefined)
  assert.deepEqual(again.current, mailKeys.current)
})

test('an agent that was switched off deletes a day after its start what no valid record names', async () => {
  const store = memoryStore()
  using before = await MailKeys.open(keys, { store, random }, 0)
  const id = mailKeyId(before.current.publicKey)
  // Its last record may be from the end of that week.
  const lastMs = mailKeyPeriodMs + recordLifetimeMs
  using late = await MailKeys.open(
    keys,
    { store: copyOf(await store.get('mail.key')), random },
    lastMs,
  )
  assert.ok(late.find(id))
  using later = await MailKeys.open(keys, { store, random }, lastMs + 60 * dayMs)
  await later.renew(lastMs + 61 * dayMs - 1)
  assert.ok(later.find(id), 'relays may hold mail for it')
  await later.renew(lastMs + 61 * dayMs)
  assert.equal(later.find(id), undefined)
  const file = copyOf(await store.get('mail.key'))
  using thief = await MailKeys.open(keys, { store: file, random }, 0)
  assert.equal(thief.find(id), undefined, 'nor is it on the disk')
})

test('an agent that is renewed at any pace keeps a bounded number of keys', async () => {
  const store = memoryStore()
  const mailKeys = await MailKeys.open(keys, { store, random }, 0)
  for (let week = 1; week < 3 * mailKeysMax; week += 1) await mailKeys.renew(week * mailKeyPeriodMs)
  const file = JSON.parse(utf8Decode((await store.get('mail.key')) as Uint8Array) ?? '')
  assert.ok(Buffer.from(file.secrets, 'base64url').length <= 24 + 16 + 48 * mailKeysMax)
})

test('the file opens with the static key of its agent alone, and damage is named', async () => {
  const store = memoryStore()
  await MailKeys.open(keys, { store, random }, 0)
  const file = (await store.get('mail.key')) as Uint8Array
  const refused = { code: 'IDENTITY_KEY_FILE', message: /mail\.key/ }
  await assert.rejects(MailKeys.open(AgentKeys.generate(random), { store, random }, 0), refused)
  const document = JSON.parse(utf8Decode(file) ?? '')
  for (const secrets of [
    '',
    '***',
    document.secrets.slice(4),
    `${document.secrets.at(0) === 'A' ? 'B' : 'A'}${document.secrets.slice(1)}`,
  ]) {
    await store.put('mail.key', utf8Encode(JSON.stringify({ ...document, secrets })))
    await assert.rejects(MailKeys.open(keys, { store, random }, 0), refused)
  }
})

test('disposed keys open nothing and are not published', async () => {
  const mailKeys = await MailKeys.open(keys, { store: memoryStore(), random }, 0)
  const id = mailKeyId(mailKeys.current.publicKey)
  mailKeys[Symbol.dispose]()
  assert.equal(mailKeys.find(id), undefined)
  assert.throws(() => mailKeys.current, { code: 'IDENTITY_KEY' })
})

function copyOf(file: Uint8Array | undefined): Store {
  const store = memoryStore()
  void store.put('mail.key', file as Uint8Array)
  return store
}
