// The certificate authority as its operator has it: one command line after the other, openssl in between. The command
// lines run in this process, for there are many.

import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { tpmMissing } from '@myelin/fixtures/keys/software-tpm'
import { certifiedTpm, freshTpm } from '@myelin/fixtures/keys/stand-ins'
import { checkLog } from '@myelin/guard/audit'
import type { AgentId } from '@myelin/identity'
import { agentLogKey, openLog } from '@myelin/node/audit'
import { eventually, runTool, skipWithoutTool, verifies } from '@myelin/testkit'
import { runCli } from '../src/cli.ts'

const skip = skipWithoutTool('openssl')
const passphrase = 'correct horse battery staple'
let folder = ''
before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'myelin-ca-'))
})
after(() => rm(folder, { recursive: true }))

interface Run {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

interface RunOptions {
  readonly environment?: Readonly<Record<string, string>>
  readonly signal?: AbortSignal
  onOutput?(text: string): void
}

/** `@name` stands for a file in the test's folder. */
async function myelin(line: string, options: RunOptions = {}): Promise<Run> {
  const words = line.split(' ').map((word) => word.replace(/^@/, `${folder}/`))
  const streams = { stdout: '', stderr: '' }
  const stream = (name: 'stdout' | 'stderr') => ({
    write: (content: string | Uint8Array) => {
      streams[name] += String(content)
      options.onOutput?.(streams.stdout)
    },
  })
  const code = await runCli(words, {
    stdout: stream('stdout'),
    stderr: stream('stderr'),
    environment: options.environment ?? {},
    signal: () => options.signal ?? new AbortController().signal,
  })
  return { code, ...streams }
}

async function done(line: string, options?: RunOptions): Promise<string> {
  const { code, stdout, stderr } = await myelin(line, options)
  assert.equal(code, 0, `myelin ${line}\n${stdout}${stderr}`)
  return stdout
}

async function openssl(words: string): Promise<string> {
  const { stdout, stderr } = await runTool('openssl', words.split(' '), { cwd: folder })
  return stdout + stderr
}

test('from the root to a revoked agent, command by command', { skip }, async () => {
  verifies('R169', 'R176', 'R180')
  await done('ca init --ca @ca --organization Example --url http://127.0.0.1:1 --algorithm ed25519')
  await done('ca intermediate europe --ca @ca --host example.org')
  const host = '--host lab-7.example.org --can forward-propagation'
  const issued = await done(`ca issue lab-7 --ca @ca --out @. ${host}`)
  assert.match(issued, /capabilities {2}forward-propagation/)
  assert.equal((await stat(join(folder, 'lab-7.key'))).mode & 0o777, 0o600)

  const root = '-CAfile ca/root.pem -untrusted lab-7.pem'
  assert.match(await openssl(`verify -x509_strict ${root} lab-7.pem`), /lab-7\.pem: OK/)
  const text = await openssl('x509 -in lab-7.pem -noout -text')
  assert.match(text, /1\.3\.6\.1\.4\.1\.99999\.1/)
  assert.match(text, /URI:http:\/\/127\.0\.0\.1:1\/crl\/europe-1\.crl/)

  const first = await readFile(join(folder, 'lab-7.pem'), 'utf8')
  await done('ca renew @lab-7.pem --ca @ca')
  assert.notEqual(await readFile(join(folder, 'lab-7.pem'), 'utf8'), first)
  await done('ca revoke @lab-7.pem --ca @ca --reason keyCompromise')
  const again = await done('ca revoke @lab-7.pem --ca @ca --reason superseded')
  assert.match(again, /revoked before, and keeps the reason keyCompromise/)
  assert.match(await done('ca ocsp @lab-7.pem --ca @ca'), /^revoked \(keyCompromise\)/)
  const lists = [await done('ca crl root-1 --ca @ca'), await done('ca crl europe-1 --ca @ca')]
  await writeFile(join(folder, 'crls.pem'), lists.join(''))
  const checked = `verify -crl_check_all -CRLfile crls.pem ${root} lab-7.pem`
  assert.match(await openssl(checked), /certificate revoked/)

  const shown = JSON.parse(await done('ca show --ca @ca --json')) as {
    certificates: { reason: string | null }[]
  }
  const reasons = shown.certificates.map(({ reason }) => reason)
  assert.deepEqual(reasons, ['keyCompromise', null, null, null])
  const refused = await myelin('ca issue bank --ca @ca --out @. --host bank.example.com')
  assert.equal(refused.code, 1)
  assert.match(refused.stderr, /CLI_AUTHORITY: name_not_allowed/)
})

test('a passphrase seals the keys of an authority, and is never shown', async () => {
  const environment = { MYELIN_PASSPHRASE: passphrase }
  const made = await done('ca init --ca @sealed', { environment })
  assert.match(made, /encrypted with MYELIN_PASSPHRASE/)
  const key = await readFile(join(folder, 'sealed/keys/root-1.key'), 'utf8')
  assert.doesNotMatch(key, /PRIVATE/)
  assert(!made.includes(passphrase) && !key.includes(passphrase))
  const locked = await myelin('ca intermediate europe --ca @sealed')
  assert.match(locked.stderr, /IDENTITY_PASSPHRASE/)
})

test('a new agent enrols at the running authority, with a token that is good once', async () => {
  verifies('R180')
  await done('ca init --ca @served')
  await done('ca intermediate europe --ca @served')
  const stop = new AbortController()
  const started = Promise.withResolvers<string>()
  const onOutput = (text: string) => text.endsWith('\n') && started.resolve(text)
  const serve = 'ca serve --ca @served --http 127.0.0.1:0 --https 127.0.0.1:0 --json'
  const served = done(serve, { signal: stop.signal, onOutput })
  const { https, http, audit } = JSON.parse(await started.promise) as Served
  const token = (await done(`ca token lab-8 --ca @served --at ${https} --can real-time`)).trim()
  assert.match(await done(`ca enrol ${token} --name lab-8 --out @.`), /real-time/)
  const again = await myelin(`ca enrol ${token} --name lab-9 --out @.`)
  assert.match(again.stderr, /AUTHORITY_REMOTE: .*token_used/)
  assert.equal((await fetch(`${http}/crl/europe-1.crl`)).status, 200)
  stop.abort()
  await served
  // The root, the issuer, the server's own certificate and the agent's: also what other commands did before.
  using log = openLog(audit.file)
  const policy = { log: agentLogKey(audit.signer), witnesses: [], quorum: 0 }
  assert.equal(checkLog(log, { policy }).damage, undefined)
  assert.equal(log.size, 4)
})

test('a revocation by any name of a holder withdraws its unused tokens', async () => {
  await done('ca init --ca @tokens --organization Example')
  await done('ca intermediate europe --ca @tokens')
  await done('ca issue spare --ca @tokens --out @.')
  await done('ca token spare --ca @tokens --at https://127.0.0.1:1')
  const { withdrawn } = JSON.parse(await done('ca revoke @spare.pem --ca @tokens --json'))
  assert.equal(withdrawn, 1)
})

test('one lapsed holder is let back in by its name, and all by a grace period', async () => {
  await done('ca init --ca @lapsed')
  await done('ca intermediate europe --ca @lapsed')
  for (const name of ['old-1', 'old-2'])
    await done(`ca issue ${name} --ca @lapsed --out @. --lifetime 1s`)
  const advice = async () => Object.values(await myelin('ca show --ca @lapsed')).join('')
  await eventually(async () => /old-1.*old-2.* have lapsed/.test(await advice()))
  assert.match(
    (await myelin('ca recover nobody --ca @lapsed')).stderr,
    /has no certificate that has lapsed/,
  )
  await done('ca recover old-1 --ca @lapsed')
  assert.match(await advice(), /of \S*old-2 have lapsed.*\n.*old-1 may renew/)
  await done('ca recover --grace 4d --ca @lapsed')
  assert.match(await advice(), /old-1.*old-2 may renew.*\n.*still renewed 4 d\w* after its end/)
  await done('ca recover --end --ca @lapsed')
  assert.match(await advice(), /old-1.*old-2.* have lapsed/)
})

test('an agent with a TPM enrols with an attested token', {
  skip: skip || tpmMissing,
}, async () => {
  verifies('R203')
  const tpm = await certifiedTpm()
  await done('ca init --ca @attests --url http://127.0.0.1:1')
  await done('ca intermediate europe --ca @attests')
  const stop = new AbortController()
  const started = Promise.withResolvers<string>()
  const onOutput = (text: string) => text.includes('}') && started.resolve(text)
  const serve = 'ca serve --ca @attests --http 127.0.0.1:0 --https 127.0.0.1:0 --json'
  const served = done(serve, { signal: stop.signal, onOutput })
  const { https, audit } = JSON.parse(await Promise.race([started.promise, served])) as Served
  try {
    const ask = `ca token lab-3 --ca @attests --at ${https} --measurement ${freshTpm}`
    assert.match((await myelin(ask)).stderr, /add --attested/)
    assert.match((await myelin(`${ask} --attested tpm`)).stderr, /root of its maker/)
    const attested = `${ask} --attested tpm --root ${tpm.path('maker.pem')}`
    assert.match((await myelin(`${attested} --registers 0,x`)).stderr, /registers 0 to 23/)
    await done('init --config @sealed.toml --home @sealed --name sealed')
    const enrol = async (line: string) =>
      myelin(
        `enrol ${(await done(line)).trim()} --config @sealed.toml --set certificates.evidenceTcti=${tpm.tcti}`,
      )
    assert.match((await enrol(`${attested} --registers 0,7`)).stderr, /evidence_measurement/)
    const { stdout, stderr } = await enrol(attested)
    assert.match(stdout, /has a certificate as CN=lab-3/, stderr)
    process.env.TPM2TOOLS_TCTI = tpm.tcti
    await done(`ca enrol ${(await done(attested)).trim()} --name files --out @.`)
  } finally {
    delete process.env.TPM2TOOLS_TCTI
    stop.abort()
    await served
  }
  const { loadHeld } = await import('@myelin/authority')
  const { fileStore } = await import('@myelin/base/system')
  const { held } = (await loadHeld(fileStore(join(folder, 'sealed')))) ?? assert.fail()
  await writeFile(join(folder, 'lab-3.der'), held.certificate.encoded)
  const text = await openssl('x509 -in lab-3.der -noout -text -certopt ext_parse')
  assert.match(text, /99999\.4: *\n.*SEQUENCE.*\n.*UTF8STRING +:tpm\n/)
  assert.ok(text.replace(/[ -]/g, '').includes(freshTpm.slice(0, 32)))
  assert.match((await myelin('ca renew @files.pem --ca @attests')).stderr, /evidence_required/)
  assert.ok((await readFile(audit.file, 'latin1')).includes(`attested tpm ${freshTpm}`))
})

interface Served {
  readonly https: string
  readonly http: string
  readonly audit: { readonly file: string; readonly signer: AgentId }
}

test('an offline root signs by files that are carried', { skip }, async () => {
  verifies('R169', 'R188')
  const url = '--url http://127.0.0.1:1'
  await done(`ca init --ca @offline ${url}`)
  const keep = async (name: string, line: string) => writeFile(join(folder, name), await done(line))
  await keep('asia.csr', `ca intermediate asia --request --ca @online ${url}`)
  await keep('asia.pem', 'ca sign-csr @asia.csr --profile intermediate --ca @offline')
  await keep('root.crl', 'ca crl --ca @offline')
  await keep('bundle.json', 'ca bundle --ca @offline')
  await done('ca import @asia.pem @root.crl @bundle.json --ca @online')
  await done('ca issue lab-1 --ca @online --out @.')
  const verify = 'verify -x509_strict -CAfile offline/root.pem -untrusted lab-1.pem lab-1.pem'
  assert.match(await openssl(verify), /OK/)
  assert.match(await done('ca show --ca @online'), /root-1 .*elsewhere/)
})
