// A script sends the certificate of a web server with its key.

import { generateKeyPairSync } from 'node:crypto'
import { log, sendFolder, write } from './kit.mjs'

write('out/site.crt', 'a certificate')
write(
  'out/site.key',
  generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' }),
)
log([...(await sendFolder()).keys()])
