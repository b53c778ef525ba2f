// Time stamps (RFC 3161), with OpenSSL as the time authority.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { der } from '@myelin/identity/x509'
import { skipWithoutTool } from '@myelin/testkit'
import { encodeStampRequest, type StampDemand, verifyStamp } from '../src/anchors/time-stamp.ts'

const skip = skipWithoutTool('openssl')
const data = Buffer.from('a checkpoint')
const nonce = der.integer(4711)
const ecdsa = 'ec -pkeyopt ec_paramgen_curve:P-256'

interface Authority {
  readonly root: Uint8Array
  /** The answer to our request, with these lines among the authority's settings. */
  stamp(settings?: string): Buffer
}

const configuration = `[root]
basicConstraints = critical,CA:true
keyUsage = critical,keyCertSign
[signer]
keyUsage = critical,digitalSignature
extendedKeyUsage = critical,timeStamping
[req]
distinguished_name = req
[stamps]
serial = serial
default_policy = 1.2.3.4
signer_digest = sha256
digests = sha256
`

function authority(t: TestContext, key: string = ecdsa): Authority {
  const cwd = mkdtempSync(join(tmpdir(), 'myelin-stamps-'))
  t.after(() => rmSync(cwd, { recursive: true }))
  const openssl = (words: string, settings: string = ''): Buffer => {
    writeFileSync(join(cwd, 'settings'), `${configuration}${settings}\n`)
    return execFileSync('openssl', `${words} -config settings`.split(' '), { cwd, stdio: 'pipe' })
  }
  const create = (name: string): string =>
    `req -x509 -nodes -newkey ${key} -subj /CN=${name} -extensions ${name} -keyout ${name}.key -out ${name}`
  openssl(create('root'))
  openssl(`${create('signer')} -CA root -CAkey root.key`)
  writeFileSync(join(cwd, 'request'), encodeStampRequest(data, nonce))
  const reply = 'ts -reply -section stamps -queryfile request -signer signer -inkey signer.key'
  return {
    root: new X509Certificate(readFileSync(join(cwd, 'root'))).raw,
    stamp: (settings) => openssl(reply, settings),
  }
}

function faultOf(stamp: Uint8Array, demand: Partial<StampDemand> = {}): string | undefined {
  const time = verifyStamp(stamp, { data, nonce, ...demand })
  return time.ok ? undefined : time.fault
}

for (const [name, key] of Object.entries({ ECDSA: ecdsa, RSA: 'rsa:2048' }))
  test(`a stamp signed with ${name} gives its time`, { skip }, (t) => {
    const { root, stamp } = authority(t, key)
    const optional = 'accuracy = secs:1\nordering = yes\nclock_precision_digits = 3\ntsa_name = yes'
    for (const settings of ['', optional, 'signer_digest = sha384', 'certs = root']) {
      const beforeMs = Date.now() - 1000
      const time = verifyStamp(stamp(settings), { data, nonce, roots: [root] })
      assert.ok(time.ok, `${settings}: ${JSON.stringify(time)}`)
      assert.ok(beforeMs <= time.value && time.value <= Date.now())
    }
  })

test('a stamp holds only for its data, its request and its root', { skip }, (t) => {
  const stamp = authority(t).stamp()
  assert.equal(faultOf(stamp), undefined)
  assert.equal(faultOf(stamp, { data: Buffer.from('another') }), 'timestamp_mismatch')
  assert.equal(faultOf(stamp, { nonce: der.integer(4712) }), 'timestamp_mismatch')
  assert.equal(faultOf(stamp, { roots: [authority(t).root] }), 'timestamp_untrusted')
})

test('a stamp that is backdated, damaged, cut short or denied is refused', { skip }, (t) => {
  const { stamp } = authority(t)
  const whole = stamp()
  const backdated = whole.toString('latin1').replace(/20(\d{12}Z)/, '19$1')
  assert.equal(faultOf(Buffer.from(backdated, 'latin1')), 'timestamp_signature')
  assert.equal(faultOf(whole.with(-1, (whole.at(-1) ?? 0) ^ 1)), 'timestamp_signature')
  assert.equal(faultOf(whole.subarray(0, -1)), 'timestamp_malformed')
  assert.equal(faultOf(stamp('digests = sha512')), 'timestamp_rejected')
})
