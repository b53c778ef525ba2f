// One member lies, and the others have to refuse by themselves.

import assert from 'node:assert/strict'
import { randomBytes, X509Certificate } from 'node:crypto'
import { copyFileSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { type CertificateAuthority, encodeTrustBundle } from '@myelin/authority'
import { type Grounds, keyFingerprint, renewalStatement } from '@myelin/authority/members'
import { base64urlEncode, utf8Decode } from '@myelin/base'
import { systemRandom as random } from '@myelin/base/system'
import { Ed25519KeyPair } from '@myelin/crypto'
import {
  charterOf,
  entryFor,
  rootList,
  rootSettings,
  unsigned,
} from '@myelin/fixtures/certificates/threshold-samples'
import { agentIdOf, MemoryKey, type SigningKey } from '@myelin/identity'
import {
  type Certificate,
  type CertificateParts,
  decodeRevocationList,
  der,
  encodeAgentBinding,
  encodeOcspCertificateId,
  encodeOcspResponse,
  encodeRevocationList,
  makeCertificate,
  type RevocationListTemplate,
} from '@myelin/identity/x509'
import { ed25519 } from '@noble/curves/ed25519.js'
import { bytesToNumberLE } from '@noble/curves/utils.js'
import { bytesOf } from '../src/forms.ts'
import { markRestored } from '../src/ledger.ts'
import { callBytesMax } from '../src/limits.ts'
import { Council, europe } from './council.ts'

const hourMs = 3_600_000
const newId = () => randomBytes(16).toString('hex')
const grant = { profile: 'agent', subject: { commonName: 'lab-7' }, capabilities: 1 } as const
const other = base64urlEncode(ed25519.Point.BASE.toBytes())
const one = base64urlEncode(Uint8Array.from({ length: 32 }, (_, at) => Number(at === 0)))
const slow = { tags: ['slow'] }

/** An authority with a root and an issuer, and the means of a founder that lies to bob. */
async function founded(path?: string) {
  const council = await Council.open()
  const authority = await council.openAuthority(path)
  const root = (await authority.createIssuer('root', rootSettings)).certificate
  const issuer = (await authority.createIssuer('europe', europe)).certificate
  const holder = MemoryKey.generate('ed25519')
  const ask = async (
    signer: Certificate,
    encode: (key: SigningKey) => Promise<unknown>,
    grounds: Grounds = {},
  ) => {
    const call = { kind: 'commit', round: newId(), ...(await unsigned(signer.publicKey, encode)) }
    return (await council.send('ann', 'bob', { ...call, ...grounds })).fault
  }
  const certify = (changes: Partial<CertificateParts>, grounds?: Grounds, signer = issuer) => {
    const nowMs = council.clock.wallMs()
    const parts = {
      ...grant,
      publicKey: holder.publicKey,
      serialNumber: entryFor('new').serialNumber,
      notBeforeMs: nowMs - 300_000,
      notAfterMs: nowMs + hourMs,
      ...changes,
    }
    const subject = signer.subject.encoded
    return ask(signer, (key) => makeCertificate(parts, { subject, key }), grounds)
  }
  const issue = async (from: CertificateAuthority = authority, family?: string) => {
    const issued = await from.issue({ ...grant, issuer: family, publicKey: holder.publicKey })
    assert.ok(issued.ok)
    return issued.value.certificate
  }
  const close = () => {
    for (const part of [authority, holder, council]) part[Symbol.dispose]()
  }
  return { council, authority, root, issuer, holder, ask, certify, issue, [Symbol.dispose]: close }
}

async function renewalOf(certificate: Uint8Array, holder: SigningKey): Promise<Grounds> {
  const proof = await holder.sign(renewalStatement(certificate, holder.publicKey))
  return { renews: base64urlEncode(certificate), proof: base64urlEncode(proof) }
}

describe('a founder that lies', slow, () => {
  test('gets only the certificate that was approved, for one key', async () => {
    using scene = await founded()
    const { council, certify, root } = scene
    const [approval, expiresMs] = [newId(), Date.now() + hourMs]
    const wanted = { ...grant, issuer: 'europe', names: [] }
    const request = JSON.stringify({ kind: 'token', nonce: approval, expiresMs, grant: wanted })
    council.approving = []
    await council.propose(request)
    assert.equal(await certify({}), 'not_approved')
    assert.equal(await certify({}, { approval }), 'not_approved')
    council.approving = ['bob']
    await council.propose(request)
    const lies: [Partial<CertificateParts>, string][] = [
      [{ subject: { commonName: 'admin' } }, 'certificate_differs'],
      [{ capabilities: 3 }, 'certificate_differs'],
      [{ altNames: [{ kind: 'dns', value: 'example.org' }] }, 'certificate_differs'],
      [{ profile: 'responder' }, 'certificate_differs'],
      [{ crlUrls: ['http://127.0.0.1/other.crl'] }, 'certificate_differs'],
      [{ notAfterMs: Date.now() + 25 * hourMs }, 'certificate_differs'],
      [{ serialNumber: Uint8Array.of(1) }, 'certificate_differs'],
      [{ notBeforeMs: Date.now() + hourMs / 2 }, 'time_wrong'],
      [{ profile: 'intermediate' }, 'issuer_not_shared'],
      [{ profile: 'intermediate', publicKey: root.publicKey }, 'certificate_differs'],
    ]
    for (const [changes, fault] of lies)
      assert.equal(await certify(changes, { approval }), fault, JSON.stringify(changes))
    assert.equal(await certify({}, { approval }, root), 'certificate_differs')
    assert.equal(await certify({}, { approval }), undefined)
    await council.start('bob')
    using second = MemoryKey.generate('ed25519')
    assert.equal(await certify({ publicKey: second.publicKey }, { approval }), 'token_used')
    council.aheadMs = hourMs
    assert.equal(await certify({}, { approval }), 'request_expired')
  })

  test('cannot widen an issuer, or pass its policy with an approval', async () => {
    using scene = await founded()
    const { council, certify, root, issuer } = scene
    const permitted = [{ kind: 'dns', value: 'example.org' }] as const
    const { publicKey, notBeforeMs, notAfterMs } = issuer
    const own = {
      ...europe,
      publicKey,
      notBeforeMs,
      notAfterMs,
      serialNumber: issuer.serialNumber,
      nameConstraints: { permitted, excluded: [] },
    }
    assert.equal(await certify(own, {}, root), undefined)
    for (const wider of [{ nameConstraints: undefined }, { pathLength: 1 }, { capabilities: 0xff }])
      assert.equal(await certify({ ...own, ...wider }, {}, root), 'certificate_differs')
    const { serialNumber } = entryFor('second')
    assert.equal(await certify({ ...own, serialNumber }, {}, root), 'certificate_differs')
    const later = { notBeforeMs: notBeforeMs + 60_000, notAfterMs: notAfterMs + 60_000 }
    assert.equal(await certify({ ...own, ...later }, {}, root), 'certificate_differs')
    const deal = { kind: 'deal', round: newId(), label: 'asia-1' }
    assert.equal((await council.send('ann', 'bob', deal)).fault, 'not_approved')
    const wanted = { ...grant, capabilities: 0x10, issuer: 'europe', names: [] }
    const token = { kind: 'token', nonce: newId(), expiresMs: Date.now() + hourMs, grant: wanted }
    await council.propose(JSON.stringify(token))
    const fault = await certify({ capabilities: 0x10 }, { approval: token.nonce })
    assert.equal(fault, 'capabilities_above_issuer')
  })

  test('cannot renew without the old key, with more rights, or after a revocation', async () => {
    using scene = await founded()
    const { authority, holder, certify, issuer } = scene
    const { encoded, serialNumber, notBeforeMs, notAfterMs } = await scene.issue()
    using thief = MemoryKey.generate('ed25519')
    const grounds = async (signer: SigningKey, next: SigningKey, before = encoded) => ({
      renews: base64urlEncode(before),
      proof: base64urlEncode(await signer.sign(renewalStatement(before, next.publicKey))),
    })
    const own = await grounds(holder, holder)
    const stolen = { publicKey: thief.publicKey }
    assert.equal(await certify({}, own), undefined)
    assert.equal(await certify({}, { renews: own.renews }), 'renewal_unproven')
    assert.equal(await certify(stolen, own), 'renewal_unproven')
    assert.equal(await certify(stolen, await grounds(thief, thief)), 'renewal_unproven')
    assert.equal(await certify(stolen, await grounds(holder, thief)), 'agent_mismatch')
    assert.equal(await certify({ capabilities: 3 }, own), 'certificate_differs')
    const parts = { ...grant, ...stolen, serialNumber, notBeforeMs, notAfterMs }
    const forged = await makeCertificate(parts, { subject: issuer.subject.encoded, key: thief })
    assert.equal(await certify(stolen, await grounds(thief, thief, forged)), 'certificate_unknown')
    await authority.revoke(serialNumber)
    assert.equal(await certify({}, own), 'certificate_revoked')
  })

  test('cannot redeem a token that was approved for another agent', async () => {
    using scene = await founded()
    const { council, certify, holder } = scene
    const [approval, expiresMs] = [newId(), Date.now() + hourMs]
    const wanted = { ...grant, issuer: 'europe', names: [] }
    council.approving = []
    const { id } = await council.propose(
      JSON.stringify({ kind: 'token', nonce: approval, expiresMs, grant: wanted }),
    )
    const [agent, thief] = [Ed25519KeyPair.generate(random), Ed25519KeyPair.generate(random)]
    const named = { id, agent: agentIdOf(agent.publicKey) }
    await council.control('bob', 'threshold-approve', named)
    await council.start('bob')
    const boundBy = async (by: Ed25519KeyPair, key = holder) => ({
      agentBinding: await encodeAgentBinding(by, key.publicKey),
    })
    using own = MemoryKey.generate('ed25519')
    const moved = { ...(await boundBy(agent)), publicKey: own.publicKey }
    assert.equal(await certify({}, { approval }), 'agent_not_approved')
    assert.equal(await certify(await boundBy(thief), { approval }), 'agent_not_approved')
    assert.equal(await certify(moved, { approval }), 'agent_not_approved')
    assert.equal(await certify(await boundBy(agent), { approval }), undefined)
    const server = { ...wanted, profile: 'server', capabilities: undefined }
    const any = await council.propose(JSON.stringify({ kind: 'server', grant: server }))
    const unfit = council.control('bob', 'threshold-approve', { ...named, id: any.id })
    await assert.rejects(unfit, /agent_unsupported/)
  })

  test('cannot renew what a distrusted or revoked issuer has signed', async () => {
    for (const end of ['distrust', 'revoke']) {
      using scene = await founded()
      const { authority, holder, certify, issuer } = scene
      const grounds = await renewalOf((await scene.issue()).encoded, holder)
      assert.equal(await certify({}, grounds), undefined)
      if (end === 'distrust') await authority.distrust('europe-1')
      else await authority.revoke(issuer.serialNumber)
      const next = authority.issuers.newest('europe')?.certificate
      assert.equal(await certify({}, grounds, next), 'issuer_distrusted', end)
    }
  })

  test('cannot renew a revoked certificate that has outlived its issuer', async () => {
    using scene = await founded()
    const { council, authority, holder } = scene
    const settings = { ...europe, pathLength: 1, lifetimeMs: 10 * hourMs }
    const { certificate: asia } = await authority.createIssuer('asia', settings)
    const [approval, nowMs] = [newId(), Date.now()]
    const wanted = { ...grant, issuer: 'asia', names: [] }
    const token = { kind: 'token', nonce: approval, expiresMs: nowMs + hourMs, grant: wanted }
    await council.propose(JSON.stringify(token))
    const key = (grounds: Grounds): SigningKey => ({
      algorithm: 'ed25519',
      publicKey: asia.publicKey,
      sign: async (bytes) => {
        const asked = { key: keyFingerprint(asia), message: base64urlEncode(bytes), ...grounds }
        return bytesOf(await council.founder.sign(council.charter.charter, asked))
      },
    })
    const [entry, subject] = [entryFor('long'), asia.subject.encoded]
    const times = { notBeforeMs: nowMs - 300_000, notAfterMs: nowMs + 24 * hourMs }
    const { serialNumber } = entry
    const parts = { ...grant, ...times, serialNumber, publicKey: holder.publicKey }
    const long = await makeCertificate(parts, { subject, key: key({ approval }) })
    const list = { thisUpdateMs: times.notBeforeMs, nextUpdateMs: nowMs + hourMs, number: 9 }
    await encodeRevocationList({ ...list, issuer: subject, revoked: [entry] }, key({}))
    council.aheadMs = 11 * hourMs
    await authority.revoke((await scene.issue(authority, 'europe')).serialNumber)
    const fault = await scene.certify({}, await renewalOf(long, holder), asia)
    assert.equal(fault, 'certificate_revoked')
  })

  test('cannot carry a key over from an authority that a member has left', async () => {
    using council = await Council.open(['ann', 'bob'])
    const round = newId()
    const all = (call: object) =>
      Promise.all(['ann', 'bob'].map((to) => council.send('ann', to, { ...call, round })))
    await all({ kind: 'share', deals: await all({ kind: 'deal', label: 'root-1' }) })
    const { authority, request } = charterOf(council.charter.charter.members, 2)
    await council.send('ann', 'bob', { kind: 'propose', request })
    await council.control('bob', 'threshold-approve', { id: authority })
    council.carry = ({ call, deliver }) =>
      deliver({ ...call, authority: council.charter.authority })
    const { fault } = await council.send('ann', 'bob', { kind: 'finish', round, authority })
    assert.equal(fault, 'round_unknown')
  })

  test('cannot make a restored member forget a revocation, with 3 of 4', async () => {
    using council = await Council.open(['ann', 'bob', 'cem', 'dia'], 3)
    const { charter } = council.charter
    const root = await council.founder.generate(charter, 'root-1')
    const store = council.stores.get('bob')
    const saved = await store?.get('threshold.json')
    assert.ok(store && saved)
    let away = 'dia'
    council.carry = async ({ to, call, deliver }) => {
      if (to === away) throw new Error('away')
      return to === 'ann' ? { revocations: [], distrusted: [] } : await deliver(call)
    }
    await council.founder.sign(charter, await rootList(root, [entryFor('gone')]))
    await store.put('threshold.json', saved)
    await markRestored(store)
    await council.start('bob')
    const drop = { kind: 'commit', round: newId(), ...(await rootList(root, [])) }
    away = 'cem'
    assert.equal((await council.send('ann', 'bob', drop)).fault, 'member_restored')
    away = 'ann'
    assert.equal((await council.send('ann', 'bob', drop)).fault, 'revocation_dropped')
  })

  test('cannot have two restored members vouch for each other, with 3 of 5', async () => {
    using council = await Council.open(['ann', 'bob', 'cem', 'dia', 'eva'], 3)
    const { charter } = council.charter
    const root = await council.founder.generate(charter, 'root-1')
    for (const name of ['bob', 'cem']) {
      const store = council.stores.get(name)
      assert.ok(store)
      await markRestored(store)
      await council.start(name)
    }
    const commit = { kind: 'commit', round: newId(), ...(await rootList(root, [])) }
    assert.equal((await council.send('ann', 'bob', commit)).fault, 'member_restored')
  })

  test('cannot use an approval that was withdrawn after a backup', async () => {
    using scene = await founded()
    const store = scene.council.stores.get('bob')
    assert.ok(store)
    const approvals = async () =>
      Object.keys(JSON.parse(`${Buffer.from((await store.get('threshold.json')) ?? [])}`).approvals)
    assert.notDeepEqual(await approvals(), [])
    await markRestored(store)
    assert.deepEqual(await approvals(), [])
  })

  test('cannot take back a revocation or a distrust, or have other bytes signed', async () => {
    using scene = await founded()
    const { council, authority, issuer, root, ask, holder } = scene
    const { serialNumber } = await scene.issue()
    await authority.revoke(serialNumber)
    await council.start('bob')
    const nowMs = Date.now()
    const times = { thisUpdateMs: nowMs - 300_000, nextUpdateMs: nowMs + hourMs }
    const entry = { serialNumber, revokedMs: nowMs, reason: 'unspecified' } as const
    const subject = issuer.subject.encoded
    const template = { issuer: subject, number: 9, revoked: [entry], ...times }
    const list = (changes: Partial<RevocationListTemplate>) =>
      ask(issuer, (key) => encodeRevocationList({ ...template, ...changes }, key))
    assert.equal(await list({}), undefined)
    assert.equal(await list({ revoked: [] }), 'revocation_dropped')
    assert.equal(
      await list({ revoked: [{ ...entry, reason: 'removeFromCRL' }] }),
      'message_unknown',
    )
    assert.equal(await list({ nextUpdateMs: nowMs + 48 * hourMs }), 'time_wrong')
    const certificate = encodeOcspCertificateId({ ...issuer, subject }, serialNumber)
    const answers = [{ certificate, status: { kind: 'good' } }] as const
    const good = (key: SigningKey) => encodeOcspResponse({ answers, ...times }, key)
    assert.equal(await ask(issuer, good), 'revocation_dropped')
    assert.equal(await ask(issuer, (key) => key.sign(randomBytes(64))), 'message_unknown')
    const unknown = [{ certificate, status: { kind: 'unknown' } }] as const
    const status = (key: SigningKey) => encodeOcspResponse({ answers: unknown, ...times }, key)
    assert.equal(await ask(issuer, status), undefined)
    // What a member appends in order to read a message would become the certificates of a response.
    const algorithm = der.sequence(der.oid('1.3.101.112'))
    const tail = [algorithm, der.bitString(randomBytes(64)), Uint8Array.of(0xa0, 76, 0x30, 74)]
    const padded = (key: SigningKey) =>
      status({ ...key, sign: (bytes) => key.sign(Buffer.concat([bytes, ...tail])) })
    assert.equal(await ask(issuer, padded), 'message_unknown')
    const bundle = (roots: Certificate[]) => (key: SigningKey) =>
      encodeTrustBundle({ generation: 9, issuedMs: nowMs, roots, distrusted: [] }, [key])
    assert.equal(await ask(root, bundle([root])), undefined)
    const parts = { ...rootSettings, serialNumber, notBeforeMs: nowMs, notAfterMs: nowMs + hourMs }
    const signer = { subject: root.subject.encoded, key: holder }
    for (const publicKey of [holder.publicKey, root.publicKey]) {
      const encoded = await makeCertificate({ ...parts, publicKey }, signer)
      assert.equal(await ask(root, bundle([root, { ...root, encoded }])), 'issuer_not_shared')
    }
    await authority.distrust('europe-1')
    assert.equal(authority.issuers.active('europe')?.label, 'europe-2')
    assert.equal(await ask(root, bundle([root])), 'distrust_dropped')
    assert.equal(await scene.certify({}), 'issuer_distrusted')
    const again = { ...europe, publicKey: issuer.publicKey }
    assert.equal(await scene.certify(again, {}, root), 'issuer_distrusted')
  })

  test('gets no key if it shows the members different deals', async () => {
    using council = await Council.open()
    const call = { kind: 'deal', round: newId(), label: 'root-1' }
    const second = await council.send('ann', 'ann', call)
    council.carry = ({ to, call, deliver }) =>
      deliver(
        call.kind === 'share' && to === 'cem'
          ? { ...call, deals: call.deals.with(0, second) }
          : call,
      )
    await assert.rejects(
      council.founder.generate(council.charter.charter, 'root-1'),
      /bob: deals_differ of cem/,
    )
    for (const name of ['bob', 'cem'])
      assert.deepEqual(council.member(name).parts.ledger.state.keys, {})
  })

  test('gets one share for one pair of nonces, and none after a restart', async () => {
    using council = await Council.open()
    const list = await rootList(
      await council.founder.generate(council.charter.charter, 'root-1'),
      [],
    )
    const begin = async () => {
      const round = newId()
      const own = await council.send('ann', 'bob', { kind: 'commit', round, ...list })
      const commitments = [
        { member: 1, hiding: other, binding: other },
        { member: 2, ...own },
      ]
      return () => council.send('ann', 'bob', { kind: 'sign', round, commitments })
    }
    const sign = await begin()
    const answers = await Promise.all([sign(), sign()])
    assert.deepEqual(
      answers.map(({ fault }) => fault),
      [undefined, 'nonces_used'],
    )
    assert.equal((await sign()).fault, 'round_unknown')
    const later = await begin()
    await council.start('bob')
    assert.equal((await later()).fault, 'round_unknown')
  })
})

describe('a member that lies', slow, () => {
  test('is named for a wrong deal or a wrong share of a key', async () => {
    using council = await Council.open()
    const lies = [
      ['deal', { points: [other, other] }, /ann: deal_invalid of bob/],
      ['secret', { secret: one }, /cem: key_share_invalid of bob/],
      ['finish', { publicKey: other }, /bob: deals_differ/],
      ['deal', { proof: 7 }, /bob: answer_malformed/],
    ] as const
    for (const [kind, lie, named] of lies) {
      council.carry = async ({ to, call, deliver }) => ({
        ...(await deliver(call)),
        ...(to === 'bob' && call.kind === kind && lie),
      })
      await assert.rejects(council.founder.generate(council.charter.charter, 'root-1'), named)
    }
  })

  test('cannot distrust an issuer through "ca members" at the others', async () => {
    using scene = await founded()
    const { council, issuer, authority } = scene
    const lie = { revocations: [], distrusted: [keyFingerprint(issuer)] }
    council.carry = async ({ to, call, deliver }) =>
      to === 'bob' && call.kind === 'news' ? lie : await deliver(call)
    for (const name of ['ann', 'cem']) {
      await council.control(name, 'threshold-status', {})
      assert.deepEqual(council.member(name).parts.ledger.state.distrusted, [], name)
    }
    await authority.revoke((await scene.issue()).serialNumber)
  })

  test('is named for a wrong share of a signature, and the others sign without it', async () => {
    using scene = await founded()
    const { council, issuer, authority } = scene
    const lied = Promise.withResolvers<void>()
    let isCemAway = false
    council.carry = async ({ to, call, deliver }) => {
      if (to === 'cem' && isCemAway) throw new Error('away')
      if (to === 'cem' && call.kind === 'commit') await lied.promise
      if (to !== 'bob' || call.kind !== 'sign') return await deliver(call)
      lied.resolve()
      return { share: one }
    }
    const { encoded, serialNumber } = await scene.issue()
    assert.ok(new X509Certificate(encoded).verify(new X509Certificate(issuer.encoded).publicKey))
    assert.deepEqual(
      [...council.founder.troubles],
      [[council.member('bob').parts.self, 'share_invalid']],
    )
    isCemAway = true
    await assert.rejects(authority.revoke(serialNumber), /bob: share_invalid, cem: member_absent/)
  })
})

test('forged, cut, oversize and expired calls are refused by name', slow, async () => {
  using council = await Council.open()
  const { members } = council.charter.charter
  const fault = async (from: string, call: object) => (await council.send(from, 'bob', call)).fault
  const propose = (request: string) => ({ kind: 'propose', request })
  const deal = { kind: 'deal', round: newId(), label: 'root-1' }
  assert.equal(await fault('cem', deal), 'not_founder')
  assert.equal(await fault('a stranger', { kind: 'news' }), 'member_unknown')
  assert.equal(await fault('ann', { ...deal, authority: newId() }), 'authority_unknown')
  assert.equal(await fault('ann', { ...deal, more: 1 }), 'call_malformed')
  const whole = Buffer.from(JSON.stringify({ ...deal, authority: council.charter.authority }))
  for (let end = 0; end < whole.length; end += 1)
    assert.equal(await fault('ann', whole.subarray(0, end)), 'call_malformed')
  assert.equal(await fault('ann', Buffer.alloc(callBytesMax, '[')), 'call_malformed')
  assert.equal(await fault('ann', Buffer.alloc(callBytesMax + 1)), 'call_too_large')
  assert.equal(await fault('cem', propose(charterOf(members, 2).request)), 'not_founder')
  assert.equal(await fault('ann', propose(charterOf(members, 1).request)), 'request_malformed')
  assert.equal(await fault('ann', propose(charterOf(members, 2, 0).request)), 'request_expired')
  assert.deepEqual(council.member('bob').approvals.waiting, [])
})

test('failed generations leave no pile of keys, and block no new authority', slow, async () => {
  using council = await Council.open()
  const { carry } = council
  const { charter } = council.charter
  const keys = () => Object.keys(council.member('ann').parts.ledger.state.keys).length
  council.carry = (passage) =>
    [passage.from, passage.to].includes('ann') ? carry(passage) : Promise.reject(new Error('away'))
  for (const _ of [1, 2])
    await assert.rejects(
      council.founder.generate(charter, 'root-1'),
      /myelin invite.*myelin join.*bob cannot reach cem/,
    )
  assert.equal(keys(), 1)
  council.carry = carry
  const next = charterOf(charter.members, 2)
  assert.deepEqual((await council.propose(next.request)).waiting, [])
  assert.equal(keys(), 0)
  const list = await rootList(await council.founder.generate(next.charter, 'root-1'), [])
  await council.founder.sign(next.charter, list)
  await council.founder.generate(next.charter, 'root-1')
  await council.founder.sign(next.charter, list)
  await assert.rejects(council.propose(council.charter.request), { fault: 'authority_exists' })
})

test('an attested token is refused, because members cannot check evidence', slow, async () => {
  using scene = await founded()
  const options = { grant, url: 'https://127.0.0.1:1', attested: {} as never }
  await assert.rejects(scene.authority.tokens.create(options), /members_unsupported/)
})

test('no store has the key, and a share is encrypted by the passphrase', slow, async () => {
  using council = await Council.open()
  await council.start('bob', 'a long passphrase')
  const publicKey = await council.founder.generate(council.charter.charter, 'root-1')
  const shares: bigint[] = []
  for (const [name, store] of council.stores) {
    const { ledger } = council.member(name).parts
    const [key] = Object.values(ledger.state.keys)
    const share = await ledger.openShare(key as NonNullable<typeof key>)
    assert.ok(
      !utf8Decode((await store.get('threshold.json')) as Uint8Array)?.includes(
        base64urlEncode(share),
      ),
    )
    shares.push(bytesToNumberLE(share))
  }
  const { BASE, Fn } = ed25519.Point
  const isKey = (scalar: bigint) =>
    Buffer.from(BASE.multiply(scalar).toBytes()).equals(bytesOf(publicKey).subarray(-32))
  const [first = 0n, second = 0n] = shares
  assert.deepEqual(shares.map(isKey), [false, false, false])
  // The line through the shares of the members 1 and 2 has the key at 0.
  assert.ok(isKey(Fn.create(2n * first - second)))
  await assert.rejects(council.start('bob'), { code: 'IDENTITY_PASSPHRASE' })
})

test('a restored founder learns what was issued and revoked after its backup', slow, async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-threshold-'))
  const [path, copy] = [join(folder.path, 'now.sqlite'), join(folder.path, 'then.sqlite')]
  using scene = await founded(path)
  const { council, authority } = scene
  const store = council.stores.get('ann')
  const saved = await store?.get('threshold.json')
  assert.ok(store && saved)
  for (const end of ['', '-wal']) copyFileSync(path + end, copy + end)
  await authority.revoke((await scene.issue()).serialNumber)
  await store.put('threshold.json', saved)
  await markRestored(store)
  await council.start('ann')
  using restored = await council.openAuthority(copy)
  const list = await restored.revoke((await scene.issue(restored)).serialNumber)
  const decoded = list.ok ? decodeRevocationList(list.value.encoded) : list
  assert.equal(decoded.ok && decoded.value.entries.size, 2)
})

test(
  'an issuer gets its successor when all members are there, and lists do not wait',
  slow,
  async () => {
    using council = await Council.open()
    using authority = await council.openAuthority()
    await authority.createIssuer('root', rootSettings)
    await authority.createIssuer('europe', { ...europe, lifetimeMs: 100 * hourMs })
    const { carry } = council
    council.approving = []
    council.aheadMs = 60 * hourMs
    council.carry = (passage) =>
      passage.to === 'cem' ? Promise.reject(new Error('away')) : carry(passage)
    await authority.maintain()
    assert.equal(authority.issuers.newest('europe')?.label, 'europe-1')
    assert.equal(authority.lists.newest('europe-1')?.number, 2)
    council.carry = carry
    await authority.maintain()
    assert.equal(authority.issuers.newest('europe')?.label, 'europe-2')
  },
)

describe('the successor of an issuer', slow, () => {
  test('has the settings that all have approved, although others were asked for since', async () => {
    using scene = await founded()
    const { council, authority } = scene
    council.approving = []
    for (const settings of [europe, { ...europe, capabilities: 0xff }])
      await council.propose(JSON.stringify({ kind: 'issuer', family: 'asia', settings }))
    council.approving = ['bob', 'cem']
    for (const name of council.approving)
      council.member(name).approvals.forget(council.charter.charter.members[0] as string)
    await authority.createIssuer('asia', europe)
    await authority.distrust('asia-1')
    assert.equal(authority.issuers.newest('asia')?.label, 'asia-2')
  })

  test('is shown again to an operator who has withdrawn the approval', async () => {
    using scene = await founded()
    const { council, authority } = scene
    const [{ id }] = (await council.control('bob', 'threshold-status', {})).approved
    await council.control('bob', 'threshold-withdraw', { id })
    await authority.distrust('europe-1')
    assert.equal(authority.issuers.newest('europe')?.label, 'europe-1')
    await council.control('bob', 'threshold-approve', { id })
    await authority.maintain()
    assert.equal(authority.issuers.newest('europe')?.label, 'europe-2')
  })

  test('leaves no pile of keys while its certificate is refused', async () => {
    using scene = await founded()
    const { council, authority } = scene
    council.carry = async ({ call, deliver }) =>
      call.kind === 'commit' ? { fault: 'time_wrong' } : await deliver(call)
    for (const _ of [1, 2, 3]) await assert.rejects(authority.distrust('europe-1'), /time_wrong/)
    const { keys } = (await council.control('ann', 'threshold-status', {})).authority
    assert.deepEqual(keys, ['root-1', 'europe-1', 'europe-2'])
  })
})
