// The browser closes the database of an open page, or the entries in it cannot be read.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Logger } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { AgentKeys } from '@myelin/identity'
import { type Mail, MemoryMailStore } from '@myelin/mail'
import { IDBFactory } from 'fake-indexeddb'
import { change, openDatabase, resultOf } from '../src/home/database.ts'
import { databaseStore } from '../src/home/database-store.ts'
import { rememberedPeers } from '../src/home/joined-peers.ts'
import { openMailJournal } from '../src/home/mail-journal.ts'

const peer = AgentKeys.generate(systemRandom).agent
const all = { messagesMax: 100, bytesMax: 2 ** 20 }

/** Returns a function that closes all connections, as the browser does. */
function newBrowser(): () => void {
  const factory = new IDBFactory()
  const requests: { readonly result?: { close(): void } }[] = []
  const open = factory.open.bind(factory)
  factory.open = (name: string, version?: number) => {
    const request = open(name, version)
    requests.push(request)
    return request
  }
  Reflect.set(globalThis, 'indexedDB', factory)
  return () => {
    for (const { result } of requests.splice(0)) result?.close()
  }
}

async function openStore(logger?: Logger) {
  const database = await openDatabase('test')
  const journal = await openMailJournal(database, systemRandom, logger)
  return { store: new MemoryMailStore(systemRandom, 100, journal), database }
}

function mailOf(sequence: number): Mail {
  const usual = { type: 'data', priority: 'normal', receipt: 'stored', isKeyed: false } as const
  const bytes = { id: new Uint8Array(16), payload: Uint8Array.of(sequence) }
  return { ...usual, ...bytes, sequence, createdMs: 1, expiresMs: 2 }
}

test('a page whose connection the browser has closed opens it again, and loses no mail', async () => {
  const closeAll = newBrowser()
  const { store, database } = await openStore()
  for (const sequence of [1, 2]) {
    closeAll()
    store.accept(peer, mailOf(sequence))
    await store.settled()
  }
  closeAll()
  await databaseStore(database).put('a', Uint8Array.of(1))
  database.close()
  const later = await openStore()
  assert.deepEqual(
    later.store.history(0, all).map(({ sequence }) => sequence),
    [1, 2],
  )
  assert.deepEqual(await databaseStore(later.database).get('a'), Uint8Array.of(1))
})

test('a page whose database is gone confirms nothing, and fails with BROWSER_HOME', async () => {
  const closeAll = newBrowser()
  const { store, database } = await openStore()
  const failures: Error[] = []
  store.watchFailure((error) => failures.push(error))
  closeAll()
  await resultOf(Reflect.get(globalThis, 'indexedDB').deleteDatabase('test'))
  store.accept(peer, mailOf(1))
  await assert.rejects(store.settled(), { code: 'BROWSER_HOME' })
  await assert.rejects(databaseStore(database).get('a'), { code: 'BROWSER_HOME' })
  assert.throws(() => store.accept(peer, mailOf(2)), { code: 'BROWSER_HOME' })
  assert.deepEqual(
    [failures.length, store.unread({ type: 'data', priority: 'normal', after: 0 }, all)],
    [1, []],
  )
})

test('entries that cannot be read are set aside and named, and the home opens', async () => {
  newBrowser()
  const first = await openStore()
  for (const mail of [1, 2, 3].map(mailOf)) {
    first.store.accept(peer, mail)
    first.store.post(peer, mail)
  }
  await first.store.settled()
  await change(first.database, 'mail', (table) => {
    table.put(null, ['in', 2])
    table.put({ payload: 7 }, ['out', peer, 'normal', 2])
    table.put('many', ['next', peer, 'normal'])
  })
  await databaseStore(first.database).put(`peers/${peer}`, Uint8Array.of(0x7b))
  const events: string[] = []
  const logger: Logger = { log: (_, event) => void events.push(event), child: () => logger }
  const { store, database } = await openStore(logger)
  assert.deepEqual(events, Array(3).fill('mail-set-aside'))
  assert.deepEqual(
    store.history(0, all).map(({ cursor }) => cursor),
    [1, 3],
  )
  const waiting = store.outgoing({ to: peer, priority: 'normal' }, 1, all)
  assert.deepEqual(
    waiting.map(({ type }) => type),
    ['data', '', 'data'],
  )
  assert.notDeepEqual(store.epoch, first.store.epoch)
  assert.equal((await databaseStore(database).list('mail-aside/')).length, 3)
  assert.deepEqual(await rememberedPeers(databaseStore(database)), [])
})
