// `myelin keys`, and authorities whose keys stay on a token; openssl is the judge of what they sign. The command lines run
// in this process, for there are many.

import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { openssl } from '@myelin/fixtures/certificates/certificates'
import { modulePath, pin, softHsm, softhsmMissing } from '@myelin/fixtures/keys/softhsm'
import { softwareTpm, tpmMissing } from '@myelin/fixtures/keys/software-tpm'
import { skipWithoutTool, verifies } from '@myelin/testkit'
import { runCli } from '../src/cli.ts'

const folder = mkdtempSync(join(tmpdir(), 'myelin-cli-keys-'))
after(() => rmSync(folder, { recursive: true, force: true }))
const path = (name: string) => join(folder, name)
writeFileSync(path('release'), 'what is released')

interface Run {
  readonly code: number
  readonly stdout: Buffer
  readonly stderr: string
}

/** `@name` stands for a file in the test's folder. */
async function myelin(line: string, environment: Readonly<Record<string, string>>): Promise<Run> {
  const chunks: Record<'stdout' | 'stderr', Buffer[]> = { stdout: [], stderr: [] }
  const stream = (name: 'stdout' | 'stderr') => ({
    write: (content: string | Uint8Array) => chunks[name].push(Buffer.from(content as string)),
  })
  const words = line.split(' ').map((word) => word.replace(/^@/, `${folder}/`))
  const code = await runCli(words, {
    stdout: stream('stdout'),
    stderr: stream('stderr'),
    environment,
    signal: () => new AbortController().signal,
  })
  return {
    code,
    stdout: Buffer.concat(chunks.stdout),
    stderr: Buffer.concat(chunks.stderr).toString(),
  }
}

async function done(line: string, environment: Readonly<Record<string, string>>): Promise<Buffer> {
  const { code, stdout, stderr } = await myelin(line, environment)
  assert.equal(code, 0, `myelin ${line}\n${stdout}${stderr}`)
  return stdout
}

async function signAndVerify(place: string, environment: Readonly<Record<string, string>>) {
  const run = (line: string) => done(`keys ${line} ${place}`, environment)
  const made = (await run('generate root')).toString()
  const listed = JSON.parse((await run('list --json')).toString()) as { keys: { sha256: string }[] }
  assert.equal(listed.keys.length, 1)
  assert.ok(made.includes(listed.keys[0]?.sha256 as string))
  writeFileSync(path('root.pem'), await run('show root'))
  writeFileSync(path('signature'), await run('sign root @release'))
  const files = ['-signature', path('signature'), path('release')]
  openssl(['dgst', '-sha256', '-verify', path('root.pem'), ...files])
  const unsure = await myelin(`keys remove root ${place}`, environment)
  assert.equal(unsure.code, 2)
  assert.match(unsure.stderr, /--yes/)
  await run('remove root --yes')
  assert.match((await myelin(`keys show root ${place}`, environment)).stderr, /has no key "root"/)
}

const skip = skipWithoutTool('openssl')

test('a key in a sealed file is made, shown, used and destroyed', { skip }, async () => {
  verifies('R110')
  await signAndVerify('--home @files', { MYELIN_PASSPHRASE: 'correct horse' })
})

if (softhsmMissing === false) softHsm().addToken('cli')
const token = `--provider pkcs11 --module ${modulePath}`

test('so is a key on a token', { skip: skip || softhsmMissing }, async () => {
  verifies('R110', 'R188')
  await signAndVerify(token, { MYELIN_PIN: pin })
  const wrong = await myelin(`keys list ${token}`, { MYELIN_PIN: 'nope' })
  assert.equal(wrong.code, 1)
  assert.match(wrong.stderr, /KEYSTORE_LOGIN.*PIN is wrong/s)
  const missing = await myelin(`keys list ${token}`, {})
  assert.match(missing.stderr, /KEYSTORE_OPTION.*MYELIN_PIN/s)
})

test('an authority has its keys on a token, and only there', {
  skip: skip || softhsmMissing,
}, async () => {
  verifies('R188')
  const environment = { MYELIN_PIN: pin }
  const place = `--set keys.provider=pkcs11 --set keys.modulePath=${modulePath}`
  await done(`ca init --ca @ca ${place}`, environment)
  // Later commands know where the keys are.
  await done('ca intermediate europe --ca @ca', environment)
  await done('ca issue lab-7 --ca @ca --out @. --host lab-7.example.org', environment)
  const chain = ['-CAfile', path('ca/root.pem'), '-untrusted', path('lab-7.pem')]
  openssl(['verify', '-x509_strict', ...chain, path('lab-7.pem')])
  assert.ok(!readdirSync(path('ca')).includes('keys'), 'no key is in a file')
  const keys = (await done(`keys list ${token}`, environment)).toString()
  assert.match(keys, /^europe-1 +ecdsa-p256/m)
  assert.match(keys, /^root-1 +ecdsa-p384/m)
  const moved = await myelin('ca intermediate asia --ca @ca --set keys.provider=file', environment)
  assert.equal(moved.code, 2)
})

test('a machine proves with its TPM what it has started', { skip: tpmMissing }, async () => {
  verifies('R188')
  const { tcti } = await softwareTpm()
  process.env.TPM2TOOLS_TCTI = tcti
  const nonce = '5a'.repeat(20)
  const quote = `keys quote --nonce ${nonce} --key-out @machine.pem --home @machine`
  writeFileSync(path('quote.json'), await done(quote, {}))
  const judge = (words: string) =>
    myelin(`keys verify-quote @quote.json --key @machine.pem ${words}`, {})
  const genuine = await judge(`--nonce ${nonce} --pcr 7=${'00'.repeat(32)}`)
  assert.equal(genuine.code, 0)
  assert.match(genuine.stdout.toString(), /^genuine and fresh\n/)
  const stale = await judge(`--nonce ${'a5'.repeat(20)}`)
  assert.equal(stale.code, 1)
  assert.match(stale.stdout.toString(), /quote_nonce/)
  const changed = await judge(`--nonce ${nonce} --pcr 7=${'ab'.repeat(32)}`)
  assert.match(changed.stdout.toString(), /other software was started/)
})
