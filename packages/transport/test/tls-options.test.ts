import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { after, test } from 'node:test'
import { Authority, skipWithoutOpenssl } from '@myelin/fixtures/certificates/certificates'
import { tls } from '@myelin/transport'

test('an option of TLS that cannot be read is named', {
  tags: ['slow'],
  skip: skipWithoutOpenssl,
}, () => {
  const authority = new Authority()
  after(() => authority.dispose())
  const { key, cert } = authority.issue('DNS:a.example')
  const sealed = generateKeyPairSync('ed25519', {
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'x' },
  }).privateKey
  const refusals = [
    [{ key: sealed, cert }, /^key .* has a passphrase/],
    [{ key: 'a key', cert }, /^key cannot be read/],
    [{ key, cert: 'a certificate' }, /^cert cannot be read/],
    [{ key, cert, ca: 'an authority' }, /^ca cannot be read/],
  ] as const
  for (const [options, message] of refusals)
    assert.throws(() => tls(options), { code: 'TRANSPORT_OPTION', message })
  tls({ key, cert, ca: cert })
})
