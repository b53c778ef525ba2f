// A program acknowledges a mail after it has closed its agent.

import { log, startAgent } from './kit.mjs'

const office = await startAgent('office')
await using shop = await startAgent('shop')
await shop.join(await office.invite())
await shop.mail.send('office', 'data', Uint8Array.of(7))
const mail = await office.mail.inbox().next()
await office.close()
log(
  await mail.ack().then(
    () => 'acknowledged',
    ({ code }) => code,
  ),
)
