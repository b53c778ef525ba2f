// Keys in a software TPM. The judge of quotes is `tpm2 checkquote`, beside our own verifier.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createPublicKey, randomBytes, verify } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import { type SoftwareTpm, softwareTpm, tpmMissing } from '@myelin/fixtures/keys/software-tpm'
import type { SigningKey } from '@myelin/identity'
import { tpmKeys, verifyQuote } from '@myelin/keystore/tpm'
import { keyProviderCompliance, verifies } from '@myelin/testkit'

const skip = tpmMissing
const tpm = skip === false ? await softwareTpm() : undefined
const tcti = tpm?.tcti
const store = memoryStore()
const folder = mkdtempSync(join(tmpdir(), 'myelin-quote-'))
after(() => rmSync(folder, { recursive: true, force: true }))
const open = () => tpmKeys({ store, tcti })

keyProviderCompliance({
  test: (title, body) =>
    test(title, { skip }, async () => {
      verifies('R188')
      await body()
    }),
  name: 'TPM',
  algorithms: ['ecdsa-p256', 'ecdsa-p384', 'rsa-2048'],
  open,
})

test('a quote is genuine for tpm2-tools and for us, and for no other nonce, key or state', {
  skip,
}, async () => {
  verifies('R188')
  await using keys = await open()
  const publicKey = await keys.attestationKey()
  const nonce = new Uint8Array(randomBytes(32))
  const quote = await keys.quote({ nonce, pcrs: [7, 0, 1] })
  const judged = verifyQuote(quote, { publicKey, nonce })
  assert.ok(judged.ok)
  assert.deepEqual(
    judged.value.pcrs.map(({ index }) => index),
    [0, 1, 7],
  )
  checkQuote(quote, publicKey, nonce)
  const faultOf = (other: Partial<Parameters<typeof verifyQuote>[1]>) => {
    const result = verifyQuote(quote, { publicKey, nonce, ...other })
    return result.ok ? 'none' : result.fault
  }
  const [value, ones] = [new Uint8Array(32), new Uint8Array(32).fill(1)]
  assert.equal(faultOf({ nonce: new Uint8Array(32) }), 'quote_nonce')
  assert.equal(faultOf({ publicKey: await keys.attestationKey('other') }), 'quote_signature')
  assert.equal(faultOf({ pcrs: [{ index: 0, value }] }), 'none')
  assert.equal(faultOf({ pcrs: [{ index: 0, value: ones }] }), 'quote_pcr')
  assert.equal(faultOf({ pcrs: [{ index: 2, value }] }), 'quote_pcr')
  // Something is measured into register 7, as firmware does when it starts another program.
  run('pcrextend', `7:sha256=${'ab'.repeat(32)}`)
  const later = await keys.quote({ nonce, pcrs: [7] })
  const pcrs = quote.pcrs.slice(2)
  assert.deepEqual(verifyQuote(later, { publicKey, nonce, pcrs }), {
    ok: false,
    fault: 'quote_pcr',
  })
  const forged = verifyQuote({ ...later, pcrs }, { publicKey, nonce })
  assert.deepEqual(forged, { ok: false, fault: 'quote_digest' })
})

test('the key of an attestation signs nothing that its TPM did not make', { skip }, async () => {
  verifies('R188')
  await using keys = await open()
  await keys.attestationKey('machine')
  await keys.generate('plain', 'ecdsa-p256')
  const attributesOf = async (path: string) => {
    const text = utf8Decode((await store.get(path)) as Uint8Array) as string
    const { public: area } = JSON.parse(text) as { public: string }
    const file = join(folder, 'area')
    writeFileSync(file, Buffer.from(area, 'base64url'))
    return /attributes:\s+value: (\S+)/.exec(run('print', '-t', 'TPM2B_PUBLIC', file))?.[1]
  }
  const madeHere = 'fixedtpm|fixedparent|sensitivedataorigin|userwithauth|noda'
  assert.equal(await attributesOf('tpm/attestation/machine.json'), `${madeHere}|restricted|sign`)
  assert.equal(await attributesOf('tpm/signing/plain.json'), `${madeHere}|sign`)
})

test('keys work on after the TPM was reset, and in no other TPM', { skip }, async () => {
  verifies('R188')
  await using keys = await open()
  const key = await keys.generate('lasting', 'ecdsa-p256')
  await keys.sealSecret('small', utf8Encode('what only this TPM gives back'))
  await tpm?.restart()
  assert.ok((await key.sign(new Uint8Array(3))).length > 0)
  assert.deepEqual(await keys.openSecret('small'), utf8Encode('what only this TPM gives back'))
  const other = (await softwareTpm()) as SoftwareTpm
  await using elsewhere = await tpmKeys({ store, tcti: other.tcti })
  const refusal = { code: 'KEYSTORE_REFUSED', message: /another TPM/ }
  await assert.rejects(
    async () => (await elsewhere.open('lasting'))?.sign(new Uint8Array(3)),
    refusal,
  )
  await assert.rejects(elsewhere.openSecret('small'), refusal)
  await other.stop()
  const gone = { code: 'KEYSTORE_PLACE', message: /tpmrm0/ }
  await assert.rejects(elsewhere.generate('x', 'ecdsa-p256'), gone)
  await assert.rejects(tpmKeys({ store, tcti: other.tcti }), gone)
})

test('wrong passwords of other programs lock neither keys nor secrets', { skip }, async () => {
  verifies('R188')
  const own = await softwareTpm()
  await using keys = await tpmKeys({ store: memoryStore(), tcti: own.tcti })
  const key = await keys.generate('agent', 'ecdsa-p256')
  await keys.sealSecret('home', utf8Encode('small'))
  const file = (name: string) => join(folder, name)
  const tpm2 = (...args: string[]) => {
    runAt(own.tcti, ...args)
    runAt(own.tcti, 'flushcontext', '-t')
  }
  tpm2('dictionarylockout', '-s', '-n', '1', '-t', '9999', '-l', '9999')
  tpm2('createprimary', '-Q', '-C', 'o', '-p', 'right', '-c', file('others.ctx'))
  const guess = ['create', '-Q', '-C', file('others.ctx'), '-P', 'wrong']
  const made = ['-u', file('others.pub'), '-r', file('others.priv')]
  assert.throws(() => runAt(own.tcti, ...guess, ...made), /DA counter/)
  runAt(own.tcti, 'flushcontext', '-t')
  // After a restart they are loaded anew, below their parent.
  await own.restart()
  assert.ok((await key.sign(new Uint8Array(3))).length > 0)
  assert.deepEqual(await keys.openSecret('home'), utf8Encode('small'))
  await own.stop()
})

test('a key in a file of version 1 opens below the parent that it was made with', {
  skip,
}, async () => {
  const file = (name: string) => join(folder, name)
  run('createprimary', '-Q', '-C', 'o', '-G', 'ecc', '-c', file('old.ctx'))
  run('flushcontext', '-t')
  const made = ['-G', 'ecc256:ecdsa-sha256:null', '-u', file('old.pub'), '-r', file('old.priv')]
  run('create', '-Q', '-C', file('old.ctx'), ...made, '-f', 'der', '-o', file('old.der'))
  run('flushcontext', '-t')
  const text = (name: string) => readFileSync(file(name)).toString('base64url')
  const document = {
    format: 'myelin-tpm-object',
    version: 1,
    kind: 'signing',
    label: 'old',
    algorithm: 'ecdsa-p256',
    publicKey: text('old.der'),
    public: text('old.pub'),
    private: text('old.priv'),
  }
  await store.put('tpm/signing/old.json', utf8Encode(JSON.stringify(document)))
  await using keys = await open()
  const key = (await keys.open('old')) as SigningKey
  const message = new Uint8Array(3)
  const publicKey = createPublicKey({
    key: readFileSync(file('old.der')),
    type: 'spki',
    format: 'der',
  })
  assert.ok(verify('sha256', message, publicKey, await key.sign(message)))
})

function run(...args: string[]): string {
  return runAt(tcti, ...args)
}

function runAt(place: string | undefined, ...args: string[]): string {
  const environment = { ...process.env, TPM2TOOLS_TCTI: place }
  return execFileSync('tpm2', args, { env: environment, encoding: 'utf8', stdio: 'pipe' })
}

function checkQuote(
  quote: { attest: Uint8Array; signature: Uint8Array },
  publicKey: Uint8Array,
  nonce: Uint8Array,
): void {
  const file = (name: string, content: Uint8Array | string) => {
    writeFileSync(join(folder, name), content)
    return join(folder, name)
  }
  const key = createPublicKey({ key: Buffer.from(publicKey), type: 'spki', format: 'der' })
  const pem = file('ak.pem', key.export({ type: 'spki', format: 'pem' }))
  const files = ['-m', file('msg', quote.attest), '-s', file('sig', quote.signature)]
  const drawn = Buffer.from(nonce).toString('hex')
  run('checkquote', '-u', pem, ...files, '-g', 'sha256', '-q', drawn)
  const wrong = drawn.replace(/^./, (digit) => (digit === '0' ? '1' : '0'))
  assert.throws(() => run('checkquote', '-u', pem, ...files, '-g', 'sha256', '-q', wrong))
}
