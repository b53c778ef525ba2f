// Enrolment and renewal with evidence, over HTTPS: a software TPM, and a stand-in for a chip of AMD.

import assert from 'node:assert/strict'
import { copyFile, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { type Attester, type Evidence, machineAttester } from '@myelin/attestation'
import {
  type AttestationPolicy,
  type AuthorityEvent,
  type AuthorityOptions,
  AuthorityServer,
  attestationOf,
  CertificateAuthority,
  decodeEnrolmentToken,
  type Enrolled,
  enrol,
  renewEnrolled,
  renewRegister,
} from '@myelin/authority'
import { base64urlDecode, base64urlEncode } from '@myelin/base'
import { systemClock as clock, systemRandom } from '@myelin/base/system'
import { memoryKeys, testAuthority } from '@myelin/fixtures/certificates/test-authority'
import { tpmMissing } from '@myelin/fixtures/keys/software-tpm'
import { amdChip, certifiedTpm, freshTpm } from '@myelin/fixtures/keys/stand-ins'
import { AgentKeys, MemoryKey } from '@myelin/identity'
import { encodeCertificateRequest, encodeName } from '@myelin/identity/x509'
import { skipWithoutTool, verifies } from '@myelin/testkit'
import { reportDataOf } from '../src/attested/evidence-messages.ts'
import { challengeMsMax } from '../src/limits.ts'

const withOpenssl = { skip: skipWithoutTool('openssl') }
const withTpm = { skip: withOpenssl.skip || tpmMissing }
const host = '127.0.0.1'
const grant = { profile: 'agent', subject: { commonName: 'lab-7' }, capabilities: 1 } as const
const agent = AgentKeys.generate(systemRandom)
const newKey = () => MemoryKey.generate('ecdsa-p256')

async function serve(authority: CertificateAuthority) {
  const names = [{ kind: 'ip', value: Uint8Array.of(127, 0, 0, 1) }] as const
  const place = { host, port: 0 }
  const server = await AuthorityServer.start({ authority, http: place, https: { ...place, names } })
  const url = `https://${host}:${server.ports[1]}`
  return {
    authority,
    token: async (attested: AttestationPolicy) => {
      const made = await authority.tokens.create({ grant, url, attested })
      return made.ok ? made.value.text : assert.fail(made.fault)
    },
    renew: (current: Enrolled, currentKey: MemoryKey, attester?: Attester, key = newKey()) =>
      renewEnrolled({ current: { ...current, url }, currentKey, key, agent, clock, attester }),
    [Symbol.asyncDispose]: async () => {
      await server[Symbol.asyncDispose]()
      authority[Symbol.dispose]()
    },
  }
}

const served = async (options: Partial<AuthorityOptions> = {}) =>
  serve(await testAuthority(options))
const enrolled = (token: string, attester?: Attester, key = newKey()) =>
  enrol({ token, key, agent, clock, attester })

test(
  'a TPM enrols and renews, also after a restore, until a register changes',
  withTpm,
  async (t) => {
    verifies('R203')
    const folder = await mkdtemp(join(tmpdir(), 'myelin-attested-'))
    t.after(() => rm(folder, { recursive: true }))
    const tpm = await certifiedTpm()
    const attester = machineAttester({ tcti: tpm.tcti })
    const events: AuthorityEvent[] = []
    const audit = { record: async (event: AuthorityEvent) => void events.push(event) }
    const [keys, first, second] = [memoryKeys(), newKey(), newKey()]
    let held: Enrolled
    {
      await using ca = await served({ path: join(folder, 'a'), keys, audit })
      const token = await ca.token({ kind: 'tpm', measurements: [freshTpm], roots: [tpm.root] })
      await assert.rejects(enrolled(token), /evidence_required/)
      held = await enrolled(token, attester, first)
      await assert.rejects(enrolled(token, attester), /token_used/)
    }
    await copyFile(join(folder, 'a'), join(folder, 'b'))
    await renewRegister(join(folder, 'b'))
    await using ca = await serve(
      await CertificateAuthority.open({ path: join(folder, 'b'), keys, audit }),
    )
    await assert.rejects(ca.renew(held, first), /evidence_required/)
    held = await ca.renew(held, first, attester, second)
    const { kind, measurement, policy } = attestationOf(held.certificate) ?? assert.fail()
    assert.deepEqual([kind, measurement], ['tpm', freshTpm])
    const recorded = events.flatMap((event) => ('attested' in event ? event.attested : []))
    assert.deepEqual(recorded, [`tpm ${freshTpm}`, `tpm ${freshTpm}`])
    await assert.rejects(ca.renew(held, second), /evidence_required/)
    tpm.run(`tpm2 pcrextend 7:sha256=${'ab'.repeat(32)}`)
    await assert.rejects(ca.renew(held, second, attester), /evidence_measurement/)
    const { register } = ca.authority.parts
    await register.write(() => register.set(`attestation ${policy}`, '{"kind":"tpm"}'))
    await assert.rejects(ca.renew(held, second, attester), /evidence_unverifiable/)
  },
)

test('only a restricted key in a TPM that the token trusts counts', withTpm, async () => {
  verifies('R203')
  const [good, other] = [await certifiedTpm(), await certifiedTpm('clientAuth')]
  await using ca = await served()
  const policy = { kind: 'tpm', measurements: [freshTpm] } as const
  const token = await ca.token({ ...policy, roots: [good.root] })
  const demand = { kind: 'tpm', registers: [0, 2, 4, 7] } as const
  const attesterOf = ({ tcti }: typeof good) => machineAttester({ tcti })
  const [own, foreign] = [await attesterOf(good)(demand), await attesterOf(other)(demand)]
  await using stack = new AsyncDisposableStack()
  for (const source of [own, foreign]) stack.defer(async () => source[Symbol.asyncDispose]?.())
  const [{ endorsement, activate }, stranger] = [own.tpm, foreign.tpm].map(
    (one) => one ?? assert.fail(),
  ) as [Tpm, Tpm]
  const as =
    (changes: object, tpm: Partial<Tpm> = {}, { evidence } = own): Attester =>
    () => ({ evidence, tpm: { activate, endorsement: { ...endorsement, ...changes }, ...tpm } })
  const refused = (attester: Attester, fault: RegExp) =>
    assert.rejects(enrolled(token, attester), fault)
  await refused(as(stranger.endorsement), /evidence_chain/)
  await refused(as({ endorsementKey: stranger.endorsement.endorsementKey }), /evidence_chain/)
  await refused(as({ certificates: [] }), /evidence_incomplete/)
  // The attributes are bytes 6 to 9: without "restricted", and without "fixedTPM".
  const { attestationKey } = endorsement
  await refused(as({ attestationKey: attestationKey.with(7, 0x04) }), /evidence_key/)
  await refused(as({ attestationKey: attestationKey.with(9, 0x70) }), /evidence_key/)
  await refused(as({ attestationKey: attestationKey.subarray(0, 50) }), /evidence_malformed/)
  // The good TPM does not open a credential for a key of the other one, and a guess does not help.
  const lent = { attestationKey: stranger.endorsement.attestationKey }
  await refused(as(lent, {}, foreign), /gives no evidence/)
  await refused(as(lent, { activate: async () => new Uint8Array(32) }, foreign), /evidence_nonce/)
  await refused(as({}, {}, foreign), /evidence_signature/)
  await enrolled(token, as({}))
  const noEndorsement = await ca.token({ ...policy, roots: [other.root] })
  await assert.rejects(enrolled(noEndorsement, attesterOf(other)), /evidence_chain/)
  const pinned = await ca.token({ ...policy, keys: [stranger.endorsement.endorsementKey] })
  await assert.rejects(enrolled(pinned, as({})), /evidence_key/)
  await enrolled(pinned, attesterOf(other))
})

type Tpm = NonNullable<Awaited<ReturnType<Attester>>['tpm']>

test(
  'evidence that is lent, old, cut, too large or weak is refused by name',
  withOpenssl,
  async () => {
    verifies('R203')
    const chip = amdChip()
    let [lateMs, laterMs] = [0, 0]
    const monotonicMs = () => clock.monotonicMs() + lateMs
    const wallMs = () => clock.wallMs() + laterMs
    const skewed = new Proxy(clock, {
      get: (target, name) => ({ monotonicMs, wallMs })[name as string] ?? Reflect.get(target, name),
    })
    await using ca = await served({ clock: skewed })
    const policy = {
      kind: 'sev-snp',
      measurements: [chip.measurement],
      roots: [chip.root],
    } as const
    const token = await ca.token(policy)
    const giving =
      (make: (data: Uint8Array) => Evidence['report']): Attester =>
      () => ({ evidence: async (data) => ({ report: make(data), certificates: [chip.vcek] }) })
    const refused = (make: Parameters<typeof giving>[0], fault: RegExp, used = token) =>
      assert.rejects(enrolled(used, giving(make)), fault)
    await refused(() => chip.report(new Uint8Array(32)), /evidence_nonce/)
    await refused((data) => chip.report(data).subarray(0, 1000), /evidence_malformed/)
    await refused((data) => chip.report(data).fill(1, 0x90, 0x91), /evidence_signature/)
    await refused(() => new Uint8Array(100_000), /evidence_too_large/)
    await refused((data) => chip.report(data, 1 << 19), /evidence_debug/)
    const slowly = (data: Uint8Array) => {
      lateMs += challengeMsMax
      return chip.report(data)
    }
    await refused(slowly, /evidence_late/)
    await refused(chip.report, /evidence_kind/, await ca.token({ ...policy, kind: 'tdx' }))
    await refused(chip.report, /evidence_root/, await ca.token({ ...policy, roots: undefined }))
    const weak = await ca.token({ ...policy, allow: ['debug'] })
    const debugged = await enrolled(
      weak,
      giving((data) => chip.report(data, 1 << 19)),
    )
    assert.deepEqual(attestationOf(debugged.certificate)?.weaknesses, ['debug'])

    // From here on, requests are made by hand.
    const decoded = decodeEnrolmentToken(token)
    const [key, thief] = [newKey(), newKey()]
    const ask = async (by: MemoryKey, shown?: object) => {
      const request = await encodeCertificateRequest(
        { subject: encodeName({}), extensions: [] },
        by,
      )
      return ca.authority.tokens.redeem(
        decoded.ok ? decoded.value.secret : assert.fail(),
        request,
        shown,
      )
    }
    const answer = async (challenged: object, named?: string) => {
      const { nonce } = (challenged as { challenge: { nonce: string } }).challenge
      const data = reportDataOf(base64urlDecode(nonce) ?? assert.fail(), key.publicKey, named)
      return {
        report: base64urlEncode(chip.report(data)),
        certificates: [base64urlEncode(chip.vcek)],
      }
    }
    const said = (result: { ok: true } | { ok: false; fault: string }) => result.ok || result.fault
    const shown = await answer(await ask(key))
    assert.equal(said(await ask(thief, shown)), 'evidence_nonce')
    assert.equal(said(await ask(key, shown)), 'evidence_unasked')
    await ask(key)
    assert.equal(said(await ask(key, shown)), 'evidence_nonce')
    assert.equal(said(await ask(key, await answer(await ask(key), agent.agent))), 'evidence_nonce')
    const issued = await ask(key, await answer(await ask(key)))
    assert.ok(issued.ok)

    const { serialNumber } = issued.value.certificate
    const lasting = await ca.authority.issue({
      ...grant,
      publicKey: thief.publicKey,
      lifetimeMs: 90 * 86_400_000,
      attestation: attestationOf(issued.value.certificate),
    })
    const renew = (serial: Uint8Array, evidence?: object) =>
      ca.authority.renew(serial, key, evidence)
    assert.ok(lasting.ok)
    const serial = lasting.value.certificate.serialNumber
    const renewal = await answer(await renew(serial))
    const twice = await Promise.all([renew(serial, renewal), renew(serial, renewal)])
    assert.deepEqual(twice.map(said), [true, 'evidence_unasked'])
    assert.equal(said(await ca.authority.renew(serialNumber, thief, renewal)), 'evidence_unasked')
    laterMs = 31 * 86_400_000
    assert.equal(said(await renew(serial, await answer(await renew(serial)))), 'evidence_expired')
  },
)

test('a token that would accept any machine, or any software, is not made', async () => {
  await using ca = await served()
  const measurements = [freshTpm]
  await assert.rejects(ca.token({ kind: 'tpm', measurements }), /any program can act as a TPM/)
  await assert.rejects(ca.token({ kind: 'tdx', measurements: [] }), /needs a measurement/)
  await assert.rejects(ca.token({ kind: 'nitro', measurements, allow: ['no-nonce'] }), /copied/)
  const keys = [newKey().publicKey]
  await assert.rejects(ca.token({ kind: 'sev-snp', measurements, keys }), /named by its key/)
})
