// A mail is sent twice under one key, and is read once.

import { log, range, startAgent } from './kit.mjs'

await using office = await startAgent('office')
await using shop = await startAgent('shop')
await shop.join(await office.invite())
for (const _ of range(2))
  await shop.mail.send('office', 'data', Uint8Array.of(7), { idempotencyKey: 'k' })
using inbox = office.mail.inbox()
for (const timeoutMs of [60_000, 300]) {
  const mail = await inbox.next({ timeoutMs })
  log(mail?.payload[0])
  await mail?.ack()
}
