// A program acknowledges a mail that it has released.

import { log, startAgent } from './kit.mjs'

await using office = await startAgent('office')
await using shop = await startAgent('shop')
await shop.join(await office.invite())
await shop.mail.send('office', 'json', 'pay')
const mail = await office.mail.inbox().next()
mail.release()
log((await mail.ack().catch(({ code }) => code)) ?? 'acknowledged')
