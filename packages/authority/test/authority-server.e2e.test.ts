// Real sockets, and openssl on the other side of them.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { get as getPlain } from 'node:http'
import { get } from 'node:https'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import {
  AuthorityServer,
  CertificateAuthority,
  CertificateKeeper,
  enrol,
  type HeldCertificate,
  renewEnrolled,
} from '@myelin/authority'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import {
  agentRequest,
  memoryKeys,
  testAuthority,
} from '@myelin/fixtures/certificates/test-authority'
import { AgentKeys, type KeyAlgorithm, MemoryKey } from '@myelin/identity'
import { agentOf, encodePem, type GeneralName } from '@myelin/identity/x509'
import { freePort, patientMs, runTool, skipWithoutTool, verifies } from '@myelin/testkit'

const skip = skipWithoutTool('openssl')
const host = '127.0.0.1'
const names: GeneralName[] = [{ kind: 'ip', value: Uint8Array.of(127, 0, 0, 1) }]
let folder = ''
before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'myelin-doors-'))
})
after(() => rm(folder, { recursive: true }))

async function openssl(words: string): Promise<string> {
  const { stdout, stderr } = await runTool('openssl', words.split(' '), { cwd: folder })
  return stdout + stderr
}

async function serve(
  options: Parameters<typeof testAuthority>[0] = {},
  algorithm: KeyAlgorithm = 'ecdsa-p256',
) {
  const authority = await testAuthority(options, { algorithm })
  const server = await AuthorityServer.start({
    authority,
    http: { host, port: 0 },
    https: { host, port: 0, names },
  })
  const [http, https] = server.ports
  const close = async () => {
    await server[Symbol.asyncDispose]()
    authority[Symbol.dispose]()
  }
  return {
    authority,
    server,
    http: `http://${host}:${http}`,
    https: `https://${host}:${https}`,
    port: https as number,
    [Symbol.asyncDispose]: close,
  }
}

async function writePem(name: string, ...certificates: readonly Uint8Array[]): Promise<void> {
  const text = certificates.map((one) => encodePem('CERTIFICATE', one)).join('')
  await writeFile(join(folder, name), text)
}

test('openssl asks the running responder, by POST', { skip }, async () => {
  verifies('R176')
  await using doors = await serve()
  const { authority } = doors
  const issued = await authority.issue(agentRequest())
  assert(issued.ok)
  const [leaf, inter] = issued.value.chain as [Uint8Array, Uint8Array]
  const root = authority.issuers.byLabel('root-1')?.certificate.encoded as Uint8Array
  await writePem('leaf.pem', leaf)
  await writePem('inter.pem', inter)
  await writePem('ca.pem', root, inter)
  const ask = `ocsp -issuer inter.pem -cert leaf.pem -CAfile ca.pem -url ${doors.http}/ocsp`
  const good = await openssl(ask)
  assert.match(good, /Response verify OK/)
  assert.match(good, /leaf\.pem: good/)
  await authority.revoke(issued.value.certificate.serialNumber, 'keyCompromise')
  assert.match(await openssl(ask), /leaf\.pem: revoked[\s\S]*Reason: keyCompromise/)
  assert.match(
    await openssl(ask.replace('-issuer inter.pem', '-issuer ca.pem')),
    /unauthorized|unknown/,
  )
})

test('a change of something else does not end the wait for a list', async () => {
  await using doors = await serve()
  const { authority } = doors
  const follow = async (label: string) => {
    const url = `${doors.http}/crl/${label}.crl`
    const etag = (await fetch(url)).headers.get('etag') ?? ''
    return fetch(url, { headers: { 'if-none-match': etag, prefer: 'wait=30' } })
  }
  const revokeOneOf = async (issuer: string) => {
    const issued = await authority.issue({ ...agentRequest(), issuer })
    assert(issued.ok)
    await authority.revoke(issued.value.certificate.serialNumber)
  }
  const [ofRoot, ofEurope] = [follow('root-1'), follow('europe-1')]
  await revokeOneOf('root')
  assert.equal((await ofRoot).status, 200)
  await revokeOneOf('europe')
  assert.equal((await ofEurope).status, 200)
})

test('a list is asked for with its ETag, and a revocation reaches who waits for it', async () => {
  verifies('R176')
  await using doors = await serve()
  const url = `${doors.http}/crl/europe-1.crl`
  const first = await fetch(url)
  assert.equal(first.headers.get('content-type'), 'application/pkix-crl')
  const etag = first.headers.get('etag') as string
  const again = await fetch(url, { headers: { 'if-none-match': etag } })
  assert.equal(again.status, 304)
  const issued = await doors.authority.issue(agentRequest())
  assert(issued.ok)
  const headers = { 'if-none-match': etag, prefer: 'wait=30' }
  const waiting = fetch(url, { headers })
  const revoked = await doors.authority.revoke(issued.value.certificate.serialNumber)
  assert(revoked.ok)
  const answer = await waiting
  assert.equal(answer.status, 200)
  assert.deepEqual(new Uint8Array(await answer.arrayBuffer()), revoked.value.encoded)
})

test('a revocation by another process reaches the doors, too', async () => {
  const path = join(folder, 'shared', 'register.sqlite')
  const keys = memoryKeys()
  await using doors = await serve({ path, keys })
  const issued = await doors.authority.issue(agentRequest())
  assert(issued.ok)
  const url = `${doors.http}/crl/europe-1.crl`
  const etag = (await fetch(url)).headers.get('etag') as string
  const waiting = fetch(url, { headers: { 'if-none-match': etag, prefer: 'wait=30' } })
  using other = await CertificateAuthority.open({ path, keys })
  assert((await other.revoke(issued.value.certificate.serialNumber)).ok)
  assert.equal((await waiting).status, 200)
})

for (const algorithm of ['ecdsa-p256', 'ed25519', 'ml-dsa-65'] as const)
  test(`an agent enrols with a token, once, and renews (${algorithm})`, () =>
    enrolAndRenew(algorithm))

async function enrolAndRenew(algorithm: KeyAlgorithm): Promise<void> {
  verifies('R180')
  await using doors = await serve({}, algorithm)
  const { profile, subject, altNames, capabilities } = agentRequest()
  const grant = { profile, subject, altNames, capabilities }
  const token = await doors.authority.tokens.create({ grant, url: doors.https })
  assert(token.ok)
  const agent = AgentKeys.generate(systemRandom)
  const key = MemoryKey.generate('ml-dsa-65')
  const common = { clock: systemClock, agent }
  const first = await enrol({ ...common, token: token.value.text, key })
  assert.deepEqual(first.certificate.subjectAltNames, altNames)
  assert.deepEqual(agentOf(first.certificate), { ok: true, value: agent.agent })
  // The answer may be lost: the same key gets the same certificate, another key none.
  const again = await enrol({ ...common, token: token.value.text, key })
  assert.deepEqual(again.chain, first.chain)
  const other = { ...common, token: token.value.text, key: MemoryKey.generate('ed25519') }
  await assert.rejects(enrol(other), /token_used/)

  const nextKey = MemoryKey.generate('ecdsa-p256')
  const renewal = { ...common, current: first, currentKey: key, key: nextKey }
  const second = await renewEnrolled(renewal)
  assert.deepEqual(second.certificate.subjectAltNames, altNames)
  await assert.rejects(renewEnrolled({ ...renewal, key }), /renewal_same_key/)
  await doors.authority.revoke(first.certificate.serialNumber)
  await assert.rejects(renewEnrolled(renewal), /certificate_revoked/)
}

test('agents of an issuer that is distrusted get another certificate by themselves', async () => {
  verifies('R180')
  // The addresses in certificates must be those of the doors, so the port is known before.
  const port = await freePort()
  const url = `http://${host}:${port}`
  using authority = await testAuthority({ url })
  const addresses = { http: { host, port }, https: { host, port: 0, names } }
  await using server = await AuthorityServer.start({ authority, ...addresses })
  const { profile, subject } = agentRequest()
  const https = `https://${host}:${server.ports[1]}`
  const token = await authority.tokens.create({ grant: { profile, subject }, url: https })
  assert(token.ok)
  const replaced = Promise.withResolvers<HeldCertificate>()
  await using keeper = await CertificateKeeper.open({
    store: memoryStore(),
    clock: systemClock,
    // No chance, no wait.
    random: { fill: (target) => target },
    events: {
      certificateChanged: (held) => {
        if (held.chain.length > 0 && keeper.current !== undefined && keeper.trust?.generation !== 0)
          replaced.resolve(held)
      },
    },
  })
  const first = await keeper.enrol(token.value.text)
  await authority.distrust('europe-1')
  const second = await replaced.promise
  const issuers = [first, second].map(
    ({ certificate }) => authority.certificate(certificate.serialNumber)?.issuer,
  )
  assert.deepEqual(issuers, ['europe-1', 'europe-2'])
})

test('an agent trusts nobody but the authority of its token', async () => {
  await using real = await serve()
  await using false_ = await serve()
  const { profile, subject } = agentRequest()
  const token = await real.authority.tokens.create({
    grant: { profile, subject },
    url: false_.https,
  })
  assert(token.ok)
  const key = MemoryKey.generate('ed25519')
  const enrolment = enrol({ token: token.value.text, key, clock: systemClock })
  await assert.rejects(enrolment, /does not know the root of the token/)
})

test('openssl s_client renews over mutual TLS; without a certificate it is refused', {
  skip,
}, async () => {
  await using doors = await serve()
  const key = MemoryKey.generate('ecdsa-p256')
  const issued = await doors.authority.issue(agentRequest({ key }))
  assert(issued.ok)
  const [leaf, inter] = issued.value.chain as [Uint8Array, Uint8Array]
  await writePem('leaf.pem', leaf)
  await writePem('chain.pem', inter)
  await writePem(
    'root.pem',
    doors.authority.issuers.byLabel('root-1')?.certificate.encoded as Uint8Array,
  )
  await writeFile(join(folder, 'leaf.key'), key.exportPem(), { mode: 0o600 })
  await openssl(
    'req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout new.key -out new.csr -subj /CN=x',
  )
  const { stdout: request } = await runTool('openssl', ['req', '-in', 'new.csr'], { cwd: folder })
  const body = JSON.stringify({ request })
  const http = `POST /renew HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\nContent-Length: ${body.length}\r\n\r\n${body}`
  const connect = ['s_client', '-connect', `${host}:${doors.port}`, '-CAfile', 'root.pem']
  const strict = ['-verify_return_error', '-verify_ip', host, '-quiet']
  const client = ['-cert', 'leaf.pem', '-cert_chain', 'chain.pem', '-key', 'leaf.key']
  const good = await talk([...connect, ...strict, ...client], http)
  assert.match(good, /HTTP\/1\.1 201 Created[\s\S]*BEGIN CERTIFICATE/)
  assert.match(await talk([...connect, ...strict], http), /401[\s\S]*client_certificate/)
})

test('a server of openssl asks for certificates of this authority, and lets its agents in', {
  skip,
}, async () => {
  using authority = await testAuthority()
  const make = async (name: string, profile: 'agent' | 'server') => {
    const key = MemoryKey.generate('ecdsa-p256')
    const issued = await authority.issue({ ...agentRequest({ name, key }), profile })
    assert(issued.ok)
    await writePem(`${name}.pem`, ...issued.value.chain)
    await writeFile(join(folder, `${name}.key`), key.exportPem(), { mode: 0o600 })
    return { cert: await readFile(join(folder, `${name}.pem`)), key: key.exportPem() }
  }
  await make('web', 'server')
  const client = await make('lab-7', 'agent')
  const ca = encodePem(
    'CERTIFICATE',
    authority.issuers.byLabel('root-1')?.certificate.encoded as Uint8Array,
  )
  await writeFile(join(folder, 'root.pem'), ca)
  const words =
    's_server -accept 127.0.0.1:0 -cert web.pem -cert_chain web.pem -key web.key -CAfile root.pem'
  const strict = '-Verify 2 -verify_return_error -x509_strict -www'
  const server = spawn('openssl', `${words} ${strict}`.split(' '), {
    cwd: folder,
    timeout: patientMs(20_000),
  })
  try {
    const port = await new Promise<number>((resolve) => {
      server.stdout.on('data', (text: Buffer) => {
        const found = /ACCEPT 127\.0\.0\.1:(\d+)/.exec(text.toString())
        if (found !== null) resolve(Number(found[1]))
      })
    })
    const checkServerIdentity = () => undefined
    const ask = (own: object) =>
      new Promise<string>((resolve) => {
        const options = { host, port, path: '/', ca, checkServerIdentity, agent: false, ...own }
        const request = get(options, (answer) => {
          let page = ''
          answer.on('data', (part) => {
            page += part
          })
          answer.on('end', () => resolve(page))
          answer.on('error', () => resolve('refused'))
        })
        request.on('error', () => resolve('refused'))
      })
    assert.match(await ask(client), /CN\s?=\s?lab-7/)
    assert.equal(await ask({}), 'refused')
  } finally {
    server.kill('SIGKILL')
  }
})

/** s_client ends with its input, so the input stays open until the server has closed. */
function talk(words: readonly string[], request: string): Promise<string> {
  const child = spawn('openssl', words, { cwd: folder, timeout: patientMs(20_000) })
  let text = ''
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (part: string) => {
      text += part
    })
  child.stdin.on('error', () => {}).write(request)
  return new Promise((resolve) => child.on('close', () => resolve(text)))
}

test('the doors answer to their own names, not to those of web pages that lead here', async () => {
  using authority = await testAuthority({ url: 'http://lists.example.org:8080' })
  await using server = await AuthorityServer.start({
    authority,
    http: { host, port: 0 },
    https: {
      host,
      port: 0,
      names: [
        { kind: 'dns', value: 'ca.example.org' },
        { kind: 'dns', value: '*.lab.example.org' },
        { kind: 'ip', value: Uint8Array.of(192, 0, 2, 7) },
        { kind: 'ip', value: Uint8Array.of(0x20, 1, 0xd, 0xb8, ...new Uint8Array(11), 1) },
      ],
    },
    metrics: { host, port: 0 },
  })
  const root = authority.issuers.byLabel('root-1')?.certificate.encoded as Uint8Array
  const fingerprint = createHash('sha256').update(root).digest('hex')
  const doors = [
    { ask: getPlain, path: '/trust-bundle.json' },
    { ask: get, path: `/roots/${fingerprint}` },
    { ask: getPlain, path: '/metrics' },
  ]
  const statusOf = (door: number, name: string) => {
    const { ask, path } = doors[door] as (typeof doors)[number]
    const headers = { host: `${name}:${server.ports[door]}` }
    // The names are of nowhere; whether the certificate has them is not asked here.
    const checks = { rejectUnauthorized: false, agent: false }
    const options = { host, port: server.ports[door], path, headers, ...checks }
    return new Promise((resolve, reject) => {
      ask(options, (answer) => resolve(answer.resume().statusCode)).on('error', reject)
    })
  }
  const ours = ['localhost', 'lists.example.org', 'ca.example.org', 'a.lab.example.org']
  for (const door of doors.keys()) {
    for (const name of [host, ...ours, '192.0.2.7', '[2001:db8::1]', hostname()])
      assert.equal(await statusOf(door, name), 200, `${name} at door ${door}`)
    for (const name of ['page.example.com', 'b.a.lab.example.org', 'example.org', '192.0.2.8'])
      assert.equal(await statusOf(door, name), 421, `${name} at door ${door}`)
  }
  assert.equal(server.counts.get(421), 12)
})

test('an authority says in numbers what it has done and what ends when', async () => {
  verifies('R190')
  using authority = await testAuthority()
  const issued = await authority.issue(agentRequest())
  assert(issued.ok)
  await authority.issue(agentRequest())
  await authority.revoke(issued.value.certificate.serialNumber)
  const metrics = { host, port: 0 }
  await using server = await AuthorityServer.start({ authority, metrics })
  const text = await (await fetch(`http://${host}:${server.ports[0]}/metrics`)).text()
  assert.match(text, /^myelin_ca_certificates\{issuer="europe-1",state="valid"\} 1$/m)
  assert.match(text, /^myelin_ca_certificates\{issuer="europe-1",state="revoked"\} 1$/m)
  assert.match(text, /^myelin_ca_list_remaining_seconds\{issuer="europe-1"\} 86\d{3}$/m)
})

test('what the doors do not understand gets a name and a bound', async () => {
  await using doors = await serve()
  const post = async (url: string, body: string) => {
    const answer = await fetch(url, { method: 'POST', body })
    return [answer.status, await answer.text()]
  }
  assert.deepEqual((await post(`${doors.http}/crl/europe-1.crl`, ''))[0], 405)
  assert.deepEqual((await post(`${doors.http}/ocsp`, 'x'.repeat(100_000)))[0], 413)
  assert.equal((await fetch(`${doors.http}/crl/..%2fregister.crl`)).status, 404)
  assert.equal((await fetch(`${doors.http}/nothing`)).status, 404)
  // RFC 6960 §4.2.1: malformedRequest is 1.
  const malformed = await fetch(`${doors.http}/ocsp`, { method: 'POST', body: 'x' })
  assert.deepEqual([...new Uint8Array(await malformed.arrayBuffer())], [0x30, 3, 0x0a, 1, 1])
  assert.equal(doors.server.counts.get(404), 2)
})
