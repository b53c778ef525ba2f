import assert from 'node:assert/strict'
import { mkdtemp, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { type AuthorityEvent, CertificateAuthority, type IssuanceFault } from '@myelin/authority'
import { systemRandom } from '@myelin/base/system'
import {
  agentRequest,
  europeSettings,
  memoryKeys,
  network,
  rootSettings,
  testAuthority,
} from '@myelin/fixtures/certificates/test-authority'
import { AgentKeys, MemoryKey } from '@myelin/identity'
import {
  agentOf,
  capabilitiesOf,
  decodeCertificateRequest,
  decodeRevocationList,
  encodeAgentBinding,
  encodePem,
  entryKey,
  networkOf,
} from '@myelin/identity/x509'
import { runTool, skipWithoutTool, VirtualClock, verifies } from '@myelin/testkit'

let folder = ''
before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'myelin-authority-'))
})
after(() => rm(folder, { recursive: true }))

const skip = skipWithoutTool('openssl')

async function openssl(words: string): Promise<string> {
  const { stdout, stderr } = await runTool('openssl', words.split(' '), { cwd: folder })
  return stdout + stderr
}

test('openssl accepts what the authority signs, and refuses it once it is revoked', {
  skip,
}, async () => {
  verifies('R169', 'R176', 'R180')
  using authority = await testAuthority()
  const issued = await authority.issue(agentRequest())
  assert(issued.ok)
  const { certificate, chain } = issued.value
  const [root] = authority.issuers.all()
  const files = {
    'root.pem': encodePem('CERTIFICATE', root?.certificate.encoded as Uint8Array),
    'inter.pem': encodePem('CERTIFICATE', chain[1] as Uint8Array),
    'leaf.pem': encodePem('CERTIFICATE', certificate.encoded),
  }
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text)
  const writeLists = async () => {
    const lists = ['root-1', 'europe-1'].map((label) => authority.lists.newest(label))
    const pem = lists.map((list) => encodePem('X509 CRL', list?.encoded as Uint8Array))
    await writeFile(join(folder, 'crls.pem'), pem.join(''))
  }
  const verify =
    'verify -x509_strict -crl_check_all -CAfile root.pem -untrusted inter.pem -CRLfile crls.pem leaf.pem'
  await writeLists()
  assert.match(await openssl(verify), /leaf\.pem: OK/)
  const revoked = await authority.revoke(certificate.serialNumber, 'keyCompromise')
  assert(revoked.ok)
  assert.equal(revoked.value.number, 2)
  await writeLists()
  assert.match(await openssl(verify), /certificate revoked/)
})

test('a leaf binds agent, network and capabilities, and ends within a day', async () => {
  verifies('R173')
  const clock = new VirtualClock()
  using authority = await testAuthority({ clock })
  const agent = AgentKeys.generate(systemRandom)
  const key = MemoryKey.generate('ml-dsa-65')
  const agentBinding = await encodeAgentBinding(agent, key.publicKey)
  const issued = await authority.issue({ ...agentRequest({ key }), agentBinding })
  assert(issued.ok)
  const { certificate } = issued.value
  assert.deepEqual(agentOf(certificate), { ok: true, value: agent.agent })
  assert.deepEqual(networkOf(certificate), { ok: true, value: network })
  assert.deepEqual(capabilitiesOf(certificate), { ok: true, value: 0x07 })
  assert.equal(certificate.notAfterMs - clock.wallMs(), 86_400_000)
})

test('an issuer refuses by name what its policy does not hold', async () => {
  verifies('R169', 'R195')
  const policy = {
    organization: 'Example',
    hosts: ['example.org'],
    networks: [network],
    profiles: ['agent'],
  } as const
  using authority = await testAuthority({}, { policy })
  const base = agentRequest()
  const dns = (value: string) => ({ altNames: [{ kind: 'dns', value }] }) as const
  const uri = (value: string) => ({ altNames: [{ kind: 'uri', value }] }) as const
  const refused: [object, IssuanceFault][] = [
    [{ profile: 'server' }, 'profile_not_allowed'],
    [{ profile: 'intermediate' }, 'profile_not_allowed'],
    [{ capabilities: 0x0f }, 'capabilities_above_issuer'],
    [{ subject: { organization: 'Other' } }, 'organization_not_allowed'],
    [{ subject: { commonName: 'bank.example.com' } }, 'name_not_allowed'],
    [{ subject: { country: 'CHE' } }, 'name_malformed'],
    [dns('example.org.evil.example'), 'name_not_allowed'],
    [dns('notexample.org'), 'name_not_allowed'],
    [dns('a..example.org'), 'name_malformed'],
    [{ altNames: [{ kind: 'ip', value: Uint8Array.of(10, 0, 0, 1) }] }, 'name_not_allowed'],
    [uri('urn:uuid:00000000-0000-0000-0000-000000000000'), 'name_not_allowed'],
    [uri('https://example.org/'), 'name_not_allowed'],
    [{ publicKey: new Uint8Array(9) }, 'key_algorithm'],
    [{ agentBinding: new Uint8Array(9) }, 'agent_binding'],
    [{ issuer: 'asia' }, 'issuer_unknown'],
  ]
  for (const [change, fault] of refused)
    assert.deepEqual(await authority.issue({ ...base, ...change }), { ok: false, fault })
  const issued = await authority.issue(base)
  assert(issued.ok)
  assert.equal(authority.certificates(1)[0]?.subject, 'CN=lab-7,O=Example')
})

test('an authority grants no more than the one above it', async () => {
  verifies('R169')
  using authority = await testAuthority()
  const wide = europeSettings({ parent: 'europe', capabilities: 0x01 })
  await assert.rejects(authority.createIssuer('paris', wide), /allows 0 authorities below it/)
  const rich = europeSettings({ capabilities: 0x1ff })
  await assert.rejects(authority.createIssuer('asia', rich), /can only grant 000000ff/)
})

test('renewal takes a new key and keeps names and rights', async () => {
  verifies('R180')
  using authority = await testAuthority()
  const key = MemoryKey.generate('ecdsa-p256')
  const first = await authority.issue(agentRequest({ key }))
  assert(first.ok)
  const { serialNumber } = first.value.certificate
  const same = await authority.renew(serialNumber, { publicKey: key.publicKey })
  assert.deepEqual(same, { ok: false, fault: 'renewal_same_key' })
  const { publicKey } = MemoryKey.generate('ml-dsa-65')
  const second = await authority.renew(serialNumber, { publicKey })
  assert(second.ok)
  assert.deepEqual(second.value.certificate.subjectAltNames, agentRequest().altNames)
  assert.deepEqual(capabilitiesOf(second.value.certificate), { ok: true, value: 0x07 })
  await authority.revoke(serialNumber)
  const late = await authority.renew(serialNumber, { publicKey })
  assert.deepEqual(late, { ok: false, fault: 'certificate_revoked' })
  const unknown = await authority.renew(Uint8Array.of(1), { publicKey })
  assert.deepEqual(unknown, { ok: false, fault: 'certificate_unknown' })
})

test('a renewed certificate belongs to the agent of the old one', async () => {
  using authority = await testAuthority()
  const [alice, mallory] = [AgentKeys.generate(systemRandom), AgentKeys.generate(systemRandom)]
  const bound = async (agent: AgentKeys) => {
    const { publicKey } = MemoryKey.generate('ecdsa-p256')
    return { publicKey, agentBinding: await encodeAgentBinding(agent, publicKey) }
  }
  const first = await authority.issue({ ...agentRequest(), ...(await bound(alice)) })
  assert(first.ok)
  const { serialNumber } = first.value.certificate
  const mismatch = { ok: false, fault: 'agent_mismatch' }
  assert.deepEqual(await authority.renew(serialNumber, await bound(mallory)), mismatch)
  const { publicKey } = await bound(alice)
  assert.deepEqual(await authority.renew(serialNumber, { publicKey }), mismatch)
  assert((await authority.renew(serialNumber, await bound(alice))).ok)
  // The agent's own key is who it is: it stays, and no other takes its place.
  const own = MemoryKey.generate('ed25519')
  const unbound = await authority.issue(agentRequest({ key: own }))
  assert(unbound.ok)
  const number = unbound.value.certificate.serialNumber
  assert((await authority.renew(number, { publicKey: own.publicKey })).ok)
  const other = MemoryKey.generate('ed25519')
  assert.deepEqual(await authority.renew(number, { publicKey: other.publicKey }), mismatch)
})

test('nothing is answered before the audit log has it, and nothing is lost to it', async () => {
  verifies('R180')
  const path = join(folder, 'audited', 'register.sqlite')
  const keys = memoryKeys()
  const events: AuthorityEvent[] = []
  let isOpen = true
  const record = async (event: AuthorityEvent) => {
    if (!isOpen) throw new Error('the log is full')
    events.push(event)
  }
  const kinds = () => events.splice(0).map(({ kind }) => kind)
  using authority = await testAuthority({ path, keys, audit: { record } })
  const issued = await authority.issue(agentRequest())
  assert(issued.ok)
  const { serialNumber } = issued.value.certificate
  await authority.revoke(serialNumber, 'superseded')
  await authority.revoke(serialNumber, 'keyCompromise')
  const three = Array.from({ length: 3 }, () => 'certificate-issued')
  assert.deepEqual(kinds(), [...three, 'certificate-revoked'])
  assert.equal(authority.certificate(serialNumber)?.reason, 'superseded')

  isOpen = false
  await assert.rejects(authority.issue(agentRequest()), { code: 'AUTHORITY_AUDIT' })
  isOpen = true
  // Another process does not hold the log; what it does waits for the one that does.
  using other = await CertificateAuthority.open({ path, keys })
  assert((await other.issue(agentRequest())).ok)
  assert.deepEqual(kinds(), [])
  await authority.maintain()
  assert.deepEqual(kinds(), ['certificate-issued', 'certificate-issued'])
})

test('the register is for its owner alone, and comes back as it was', async () => {
  const path = join(folder, 'ca', 'register.sqlite')
  const keys = memoryKeys()
  const first = await testAuthority({ path, keys })
  const issued = await first.issue(agentRequest())
  assert(issued.ok)
  assert.equal((await stat(path)).mode & 0o777, 0o600)
  assert.equal((await stat(`${path}-wal`)).mode & 0o777, 0o600)
  first[Symbol.dispose]()
  using second = await CertificateAuthority.open({ path, keys })
  assert.equal(second.certificates(10).length, 3)
  assert((await second.revoke(issued.value.certificate.serialNumber)).ok)
})

test('an offline root signs the request of an issuer that runs elsewhere', async () => {
  verifies('R169', 'R188')
  const url = 'http://ca.example.org'
  using offline = await CertificateAuthority.open({ path: ':memory:', keys: memoryKeys(), url })
  await offline.createIssuer('root', rootSettings('ecdsa-p384'))
  using online = await CertificateAuthority.open({ path: ':memory:', keys: memoryKeys(), url })
  const { parent: _, ...settings } = europeSettings()
  const request = decodeCertificateRequest(await online.requestIssuer('europe', settings))
  assert(request.ok)
  const chain = await offline.signIssuerRequest(request.value, { ...settings, parent: 'root' })
  const pem = chain.map((one) => encodePem('CERTIFICATE', one)).join('')
  await assert.rejects(offline.adoptIssuer(pem), /no issuer of this authority has requested/)
  await online.adoptIssuer(pem)
  const issued = await online.issue(agentRequest())
  assert(issued.ok)
  assert.equal(issued.value.issuer, 'europe-1')
  assert.deepEqual(
    online.issuers.all().map(({ label, isRoot }) => [label, isRoot]),
    [
      ['europe-1', false],
      ['root-1', true],
    ],
  )
  const bundle = offline.bundles.newest()
  await online.bundles.adopt(bundle?.text ?? '')
  assert.deepEqual(online.bundles.newest(), bundle)
})

test('a revocation that a crash kept from its list is on the next one', async () => {
  verifies('R176')
  using authority = await testAuthority()
  const issued = await authority.issue(agentRequest())
  assert(issued.ok)
  const { serialNumber } = issued.value.certificate
  const { register, clock } = authority.parts
  // What is on the disk when the process dies between the two.
  await register.write(() => register.revoke(serialNumber, clock.wallMs(), 'superseded'))
  await authority.maintain()
  const list = decodeRevocationList(authority.lists.newest('europe-1')?.encoded as Uint8Array)
  assert(list.ok)
  assert(list.value.entries.has(entryKey(list.value.issuer, list.value.issuer, serialNumber)))
})

test('a holder is known by name, with all that it renewed, and nobody else of a similar one', async () => {
  using authority = await testAuthority()
  const issue = async (name: string, organization?: string) => {
    const request = agentRequest({ name })
    const subject = { ...request.subject, ...(organization && { organization }) }
    const issued = await authority.issue({ ...request, subject })
    assert(issued.ok)
    return issued.value.certificate.serialNumber
  }
  const first = await issue('lab-7')
  for (const other of ['lab-70', 'lab']) await issue(other)
  const second = await issue('lab-7', 'Example')
  const { publicKey } = MemoryKey.generate('ecdsa-p256')
  const renewed = await authority.renew(first, { publicKey })
  assert(renewed.ok)
  const held = () => authority.validCertificatesOf('lab-7').map(({ serialNumber }) => serialNumber)
  assert.deepEqual(held(), [renewed.value.certificate.serialNumber, second, first])
  await authority.revoke(first)
  assert.equal(held().length, 2)
})
