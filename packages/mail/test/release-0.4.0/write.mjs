// Writes the two other files of this folder. Do not run it again: they stand for what users have on their disks.
// It ran in the root of a checkout of 0.4.0 (5f0338bc), as:
// node --conditions=@myelin/source --input-type=module - FOLDER < write.mjs

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { gzipSync } from 'node:zlib'

const folder = process.argv[2]
const { contentsOf } = await import(pathToFileURL(join(folder, '../store-contents.ts')))
const released = (path) => import(pathToFileURL(`packages/${path}`))
const { systemRandom } = await released('base/src/system.ts')
const { MailDatabase } = await released('mailbox/src/index.ts')
const { createAgent, Refusal } = await released('node/src/index.ts')
const home = mkdtempSync(join(tmpdir(), 'myelin-'))
const path = join(home, 'mail/mail.db')
{
  await using ann = await createAgent({ name: 'ann', home, listen: ['/memory/ann'] })
  const bob = await createAgent({ name: 'bob' })
  await bob.join(await ann.invite())
  const send = (type, payload, options) => bob.mail.send(ann.id, type, payload, options)
  await send('json', { order: 1 }, { idempotencyKey: 'order-1' })
  for await (const mail of ann.mail.inbox()) {
    await mail.ack()
    break
  }
  await send('json', { order: 2 }, { priority: 'high', ttlMs: 3_600_000 })
  await Promise.all([1, 2, 3, 4].map((n) => send('data', new Uint8Array(n).fill(n))))
  await send('data', new Uint8Array(20_000).fill(7))
  ann.handle('status-update', () => {
    throw new Refusal('not today')
  })
  await send('status-update', { state: 'busy' })
  await ann.mail.send(bob.id, 'json', { bill: 1 }, { idempotencyKey: 'bill-1' })
  await bob.close()
  const post = (bill, options) =>
    ann.mail.send(bob.id, 'json', { bill }, { receipt: 'none', ...options })
  await post(2, { idempotencyKey: 'bill-2' })
  await Promise.all([3, 4, 5].map((bill) => post(bill)))
  await post(6, { priority: 'low', ttlMs: 50 })
  while (ann.mail.box.deadLetters().length < 2) await sleep(50)
}
writeFileSync(join(folder, 'mail.db.gz'), gzipSync(readFileSync(path), { level: 9 }))
const store = MailDatabase.open(path, { random: systemRandom })
writeFileSync(join(folder, 'contents.json'), JSON.stringify(contentsOf(store), undefined, 2))
await store.close()
rmSync(home, { recursive: true })
