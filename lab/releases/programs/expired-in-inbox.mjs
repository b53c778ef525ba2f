// A mail waits in the inbox for longer than its ttlMs.

import { log, pause, startAgent } from './kit.mjs'

await using office = await startAgent('office')
await using shop = await startAgent('shop')
await shop.join(await office.invite())
await shop.mail.send('office', 'json', 'lunch', { ttlMs: 3000 })
await pause(3100)
log((await office.mail.inbox().next({ timeoutMs: 0 }))?.payload)
