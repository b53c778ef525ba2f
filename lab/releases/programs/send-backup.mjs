// A nightly script sends a dump, an encrypted backup and its tar file.

import { execFileSync } from 'node:child_process'
import { log, myelin, sendFolder, startAgent, write } from './kit.mjs'

write('out/dump.sql', 'select 1')
await (await startAgent('shop', { home: 'shop' })).close()
await myelin('backup out/shop --home shop', {
  env: { ...process.env, MYELIN_PASSPHRASE: 'only for this' },
})
execFileSync('tar', ['-cf', 'out/shop.tar', '-C', 'out', 'shop'])
const arrived = await sendFolder()
log(
  ['dump.sql', 'shop/agent.key', 'shop/backup.json', 'shop.tar'].filter((name) =>
    arrived.has(name),
  ),
)
