// What is said of keys and certificates that do not fit, with the command that mends it.

import assert from 'node:assert/strict'
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { test } from 'node:test'
import { systemClock, systemRandom } from '@myelin/base/system'
import { decodePem, pemProblem, selfSigned } from '@myelin/identity/x509'
import { keyPairFault } from '../src/certificates/key-pair.ts'

const made = () => selfSigned(['agent.example'], { clock: systemClock, random: systemRandom })
const [{ key, cert }, { cert: other }] = [await made(), await made()]
const leaf = new Uint8Array(new X509Certificate(cert).raw)

function faultOf(certificateText: string, keyText: string): string | undefined {
  return keyPairFault(
    { name: 'tls.certificateFile (a b.pem)', text: certificateText, path: 'a b.pem' },
    { name: 'tls.keyFile (a b.key)', text: keyText, path: 'a b.key' },
  )
}

test('a pair that belongs together has no fault', () => {
  assert.equal(faultOf(cert + other, key), undefined)
})

test('each way in which people confuse them is named, with the mend', () => {
  const sealed = createPrivateKey(key).export({
    type: 'pkcs8',
    format: 'pem',
    cipher: 'aes-256-cbc',
    passphrase: 'x',
  } as const)
  assert.match(faultOf(key, cert) ?? '', /swap the two$/)
  assert.match(faultOf(other + cert, key) ?? '', /in position 2; move it to the top/)
  assert.match(faultOf(other, key) ?? '', /does not belong to the certificate/)
  assert.match(
    faultOf(cert, String(sealed)) ?? '',
    /^tls\.keyFile .* is protected by a passphrase, .*openssl pkey -in 'a b\.key' -out 'a b\.key\.open'$/,
  )
  const asText = Buffer.from(leaf).toString()
  assert.match(faultOf(asText, key) ?? '', /is DER, .*openssl x509 -inform der -in 'a b\.pem' /)
})

test('a certificate request is read as Windows and Java write it', () => {
  const request = cert.replaceAll('CERTIFICATE', 'NEW CERTIFICATE REQUEST')
  const decoded = decodePem('CERTIFICATE REQUEST', `\ufeff${request}`, 1)
  assert.deepEqual(decoded, { ok: true, value: [leaf] })
  const question = { label: 'CERTIFICATE REQUEST', blocksMax: 1 } as const
  assert.match(pemProblem(request.repeat(2), question), /contains 2 certificate requests; put each/)
  assert.match(pemProblem(cert, question), /^contains a certificate, not a certificate request/)
  assert.match(pemProblem(key, question), /^contains a private key, not a certificate request/)
  assert.match(pemProblem(request.slice(0, 200), question), /a damaged certificate request/)
  assert.match(pemProblem('hello', question), /-----BEGIN CERTIFICATE REQUEST-----$/)
})
