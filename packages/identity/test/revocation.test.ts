import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { test } from 'node:test'
import { emptyBytes, hexDecode } from '@myelin/base'
import {
  authority,
  day,
  extension,
  type Holder,
  make,
  now,
  purposes,
  usage,
} from '@myelin/fixtures/certificates/certificate-maker'
import { verifies } from '@myelin/testkit'
import { der } from '../src/der/der-writer.ts'
import { extensionOids, keyPurposeOids, ocspOids } from '../src/der/oids.ts'
import { MemoryKey } from '../src/keys/memory-key.ts'
import type { SigningKey } from '../src/keys/signing-key.ts'
import { keyIdOf } from '../src/x509/certificate/key-id.ts'
import { encodeOcspResponse, type OcspStatus } from '../src/x509/issuing/ocsp-response-encoder.ts'
import { encodeRevocationList } from '../src/x509/issuing/revocation-list-encoder.ts'
import { encodeSigned, signatureIdentifier } from '../src/x509/issuing/signature-encoder.ts'
import { CertificateVerifier, type VerifyOptions } from '../src/x509/path/certificate-verifier.ts'
import { decodeOcspResponse, verifyOcspResponse } from '../src/x509/revocation/ocsp-response.ts'
import type { RevocationMode } from '../src/x509/revocation/revocation-check.ts'
import { decodeRevocationList } from '../src/x509/revocation/revocation-list.ts'
import {
  type RevocationReason,
  revocationReasons,
} from '../src/x509/revocation/revocation-reason.ts'

let nowMs = now
const clock = { wallMs: () => nowMs }

interface ListOptions {
  readonly number?: number
  readonly revoked?: readonly Holder[]
  readonly reason?: RevocationReason
  readonly thisUpdateMs?: number
  readonly nextUpdateMs?: number
  readonly key?: SigningKey
  readonly issuerKeyId?: Uint8Array
}

function list(issuer: Holder, options: ListOptions = {}): Promise<Uint8Array> {
  const { revoked = [], reason = 'keyCompromise', key = issuer.key } = options
  return encodeRevocationList(
    {
      issuer: issuer.name,
      issuerKeyId: options.issuerKeyId,
      number: options.number ?? 1,
      thisUpdateMs: options.thisUpdateMs ?? now - day,
      nextUpdateMs: options.nextUpdateMs ?? now + day,
      revoked: revoked.map(({ certificate }) => ({
        serialNumber: certificate.serialNumber,
        revokedMs: now - day,
        reason,
      })),
    },
    key,
  )
}

/** A list with extensions that the encoder does not write. */
function oddList(
  issuer: Holder,
  extensions: readonly Uint8Array[],
  entries: readonly Uint8Array[],
) {
  const tbs = der.sequence(
    der.integer(1),
    signatureIdentifier(issuer.key.algorithm),
    issuer.name,
    der.time(now - day),
    der.time(now + day),
    entries.length === 0 ? emptyBytes : der.sequence(...entries),
    extensions.length === 0 ? emptyBytes : der.explicit(0, der.sequence(...extensions)),
  )
  return encodeSigned(tbs, issuer.key)
}

function entry({ certificate }: Holder, reason?: RevocationReason, ...more: Uint8Array[]) {
  const code =
    reason === undefined
      ? []
      : [
          extension(
            extensionOids.reasonCode,
            der.value(0x0a, Uint8Array.of(revocationReasons[reason])),
          ),
        ]
  const extensions = [...code, ...more]
  return der.sequence(
    der.integer(certificate.serialNumber),
    der.time(now - day),
    extensions.length === 0 ? emptyBytes : der.sequence(...extensions),
  )
}

const number = (value: number) => extension(extensionOids.crlNumber, der.integer(value))

async function chainOfThree(leafExtensions: readonly Uint8Array[] = []) {
  const root = await make({ commonName: 'root', extensions: authority() })
  const region = await make({ commonName: 'region', issuer: root, extensions: authority() })
  const leaf = await make({ commonName: 'leaf', issuer: region, extensions: leafExtensions })
  const chain = [leaf, region].map(({ certificate }) => certificate.encoded)
  const verifier = (revocation: RevocationMode = 'hard') =>
    new CertificateVerifier({
      clock,
      anchors: [root.certificate.encoded],
      policy: { profile: 'plain' },
      revocation,
    })
  return { root, region, leaf, chain, verifier }
}

function outcome(
  verifier: CertificateVerifier,
  chain: readonly Uint8Array[],
  options: VerifyOptions = {},
): string {
  const result = verifier.verify(chain, { purpose: 'any', ...options })
  return result.ok ? 'verified' : result.fault
}

test('a revoked certificate is refused from the moment the list comes, cached or not', async () => {
  verifies('R176', 'R197')
  const { root, region, leaf, chain, verifier: open } = await chainOfThree()
  const verifier = open()
  assert.equal(outcome(verifier, chain), 'revocation_unknown')
  assert.ok(verifier.updateCrl(await list(root)).ok)
  assert.equal(outcome(verifier, chain), 'revocation_unknown')
  const current = await list(region)
  assert.ok(verifier.updateCrl(current).ok)
  assert.equal(outcome(verifier, chain), 'verified')
  // Fetched again: nothing that was judged need be judged anew.
  assert.ok(verifier.updateCrl(current).ok)
  assert.equal(verifier.epoch, 2)
  assert.ok(verifier.updateCrl(await list(region, { number: 2, revoked: [leaf] })).ok)
  assert.equal(outcome(verifier, chain), 'certificate_revoked')
  assert.equal(verifier.epoch, 3)
})

test('an authority that is revoked takes all below it with it', async () => {
  const { root, region, chain, verifier: open } = await chainOfThree()
  const verifier = open('soft')
  assert.equal(outcome(verifier, chain), 'verified')
  assert.ok(verifier.updateCrl(await list(root, { revoked: [region] })).ok)
  assert.equal(outcome(verifier, chain), 'certificate_revoked')
})

test('a list that is out of date clears nobody, and still condemns', async () => {
  verifies('R176')
  const { root, region, leaf, chain, verifier: open } = await chainOfThree()
  const [hard, soft] = [open('hard'), open('soft')]
  const old = await list(region, { nextUpdateMs: now - 2000 })
  for (const verifier of [hard, soft]) {
    verifier.updateCrl(await list(root))
    verifier.updateCrl(old)
  }
  assert.equal(outcome(hard, chain), 'revocation_unknown')
  assert.equal(outcome(soft, chain), 'verified')
  soft.updateCrl(await list(region, { number: 2, revoked: [leaf], nextUpdateMs: now - 2000 }))
  assert.equal(outcome(soft, chain), 'certificate_revoked')
})

test('a result is not kept beyond the next list', async () => {
  const { root, region, chain, verifier: open } = await chainOfThree()
  const verifier = open()
  verifier.updateCrl(await list(root))
  verifier.updateCrl(await list(region, { nextUpdateMs: now + 60_000 }))
  assert.equal(outcome(verifier, chain), 'verified')
  nowMs = now + 62_000
  assert.equal(outcome(verifier, chain), 'revocation_unknown')
  nowMs = now
})

test('a list counts only under the signature of its authority, and never goes back', async () => {
  const { root, region, leaf, chain, verifier: open } = await chainOfThree()
  const verifier = open('soft')
  const faultOf = (bytes: Uint8Array) => {
    const result = verifier.updateCrl(bytes)
    return result.ok ? 'taken' : result.fault
  }
  const key = MemoryKey.generate('ecdsa-p256')
  const issuerKeyId = keyIdOf(root.key.publicKey)
  assert.equal(faultOf(await list(root, { key, issuerKeyId, revoked: [region] })), 'crl_signature')
  // By its own identifier it could be another key of the root's: it waits for that, and says nothing.
  assert.equal(faultOf(await list(root, { key, revoked: [region] })), 'taken')
  assert.equal(outcome(verifier, chain), 'verified')
  assert.equal(faultOf(await list(region, { number: 5 })), 'taken')
  assert.equal(faultOf(await list(region, { number: 4, revoked: [leaf] })), 'crl_outdated')
  assert.equal(outcome(verifier, chain), 'verified')
})

test('another key of the authority may sign its list, and nobody that takes its name', async () => {
  const { root, region, leaf, chain, verifier: open } = await chainOfThree()
  const check = async (signer: Holder, ...others: Holder[]) => {
    const verifier = open('soft')
    assert.ok(verifier.updateCrl(await list(signer, { revoked: [leaf] })).ok)
    const encoded = [signer, ...others].map(({ certificate }) => certificate.encoded)
    return outcome(verifier, [...chain, ...encoded])
  }
  const named = { commonName: 'region', extensions: authority() }
  assert.equal(await check(await make({ ...named, issuer: root })), 'certificate_revoked')
  assert.equal(await check(await make({ ...named, issuer: region })), 'certificate_revoked')
  // An authority beside it issues one with its name.
  const rival = await make({ commonName: 'rival', issuer: root, extensions: authority() })
  assert.equal(await check(await make({ ...named, issuer: rival }), rival), 'verified')
  // The root's name, and somebody's signature.
  const forger = { ...root, key: MemoryKey.generate('ecdsa-p256') }
  assert.equal(await check(await make({ ...named, issuer: forger })), 'verified')
})

test('deltas add to their list and lift what was on hold', async () => {
  const { region, leaf, chain, verifier: open } = await chainOfThree()
  const delta = (base: number, own: number, entries: Uint8Array[]) =>
    oddList(
      region,
      [number(own), extension(extensionOids.deltaCrlIndicator, der.integer(base), true)],
      entries,
    )
  const base = (entries: Uint8Array[]) => oddList(region, [number(5)], entries)
  const check = async (lists: readonly Promise<Uint8Array>[]) => {
    const verifier = open('soft')
    for (const bytes of lists) assert.ok(verifier.updateCrl(await bytes).ok)
    return outcome(verifier, chain)
  }
  assert.equal(await check([base([]), delta(5, 6, [entry(leaf)])]), 'certificate_revoked')
  const hold = entry(leaf, 'certificateHold')
  assert.equal(await check([base([hold])]), 'certificate_revoked')
  assert.equal(await check([base([hold]), delta(5, 6, [entry(leaf, 'removeFromCRL')])]), 'verified')
  // A delta that goes with a later list says nothing about this one.
  assert.equal(await check([base([]), delta(6, 7, [entry(leaf)])]), 'verified')
})

test('an indirect list speaks for the issuers that name its maker', async () => {
  const root = await make({ commonName: 'root', extensions: authority() })
  const region = await make({ commonName: 'region', issuer: root, extensions: authority() })
  const bureau = await make({ commonName: 'bureau', issuer: root, extensions: [usage('cRLSign')] })
  const point = (issuer: Holder) =>
    extension(
      extensionOids.crlDistributionPoints,
      der.sequence(der.sequence(der.explicit(2, der.explicit(4, issuer.name)))),
    )
  const indirect = extension(
    extensionOids.issuingDistributionPoint,
    der.sequence(der.implicit(4, Uint8Array.of(0xff))),
    true,
  )
  const issuerOf = (issuer: Holder) =>
    extension(extensionOids.certificateIssuer, der.sequence(der.explicit(4, issuer.name)), true)
  const leaf = await make({ commonName: 'leaf', issuer: region, extensions: [point(bureau)] })
  const other = await make({ commonName: 'other', issuer: region })
  const verifier = new CertificateVerifier({
    clock,
    anchors: [root.certificate.encoded],
    intermediates: [region.certificate.encoded, bureau.certificate.encoded],
    policy: { profile: 'plain' },
  })
  const entries = [entry(leaf, undefined, issuerOf(region)), entry(other)]
  assert.ok(verifier.updateCrl(await oddList(bureau, [number(1), indirect], entries)).ok)
  assert.equal(outcome(verifier, [leaf.certificate.encoded]), 'certificate_revoked')
  // On the same list, but it does not name the bureau.
  assert.equal(outcome(verifier, [other.certificate.encoded]), 'verified')
})

test('a malformed list is refused with the name of its fault', async () => {
  const root = await make({ commonName: 'root', extensions: authority() })
  const leaf = await make({ commonName: 'leaf', issuer: root })
  const faultOf = (bytes: Uint8Array) => {
    const result = decodeRevocationList(bytes)
    return result.ok ? 'none' : result.fault
  }
  const good = await list(root, { revoked: [leaf] })
  assert.equal(faultOf(good), 'none')
  assert.equal(faultOf(good.subarray(1)), 'crl_malformed')
  assert.equal(faultOf(good.subarray(0, -1)), 'crl_malformed')
  assert.equal(faultOf(new Uint8Array(2 ** 24 + 1)), 'crl_too_large')
  const unknown = extension('1.2.3.4', emptyBytes, true)
  assert.equal(faultOf(await oddList(root, [number(1), unknown], [])), 'crl_extension')
  assert.equal(
    faultOf(await oddList(root, [number(1)], [entry(leaf, undefined, unknown)])),
    'crl_extension',
  )
  assert.equal(faultOf(await oddList(root, [number(1), number(1)], [])), 'crl_extension')
  // A critical number, which nobody need understand.
  const critical = extension(extensionOids.crlNumber, der.integer(1), true)
  assert.equal(faultOf(await oddList(root, [critical], [])), 'crl_extension')
  const algorithm = signatureIdentifier('ecdsa-p256')
  const endless = der.sequence(der.integer(1), algorithm, root.name, der.time(now))
  assert.equal(faultOf(await encodeSigned(endless, root.key)), 'crl_next_update_missing')
  const third = der.sequence(der.integer(2), algorithm, root.name, der.time(now), der.time(now))
  assert.equal(faultOf(await encodeSigned(third, root.key)), 'crl_version')
  const other = der.sequence(
    signatureIdentifier('ed25519'),
    root.name,
    der.time(now),
    der.time(now),
  )
  assert.equal(faultOf(await encodeSigned(other, root.key)), 'crl_algorithm_mismatch')
})

interface AnswerOptions {
  readonly status?: OcspStatus
  readonly signer?: Holder
  readonly thisUpdateMs?: number
  readonly nextUpdateMs?: number
  readonly nonce?: Uint8Array
}

function answer(leaf: Holder, issuer: Holder, options: AnswerOptions = {}): Promise<Uint8Array> {
  const { signer = issuer, status = { kind: 'good' }, nonce } = options
  const sha1 = der.sequence(der.oid('1.3.14.3.2.26'), der.null())
  const certificate = der.sequence(
    sha1,
    der.octetString(hash('sha1', issuer.name, 'buffer')),
    der.octetString(hash('sha1', issuer.certificate.keyBits, 'buffer')),
    der.integer(leaf.certificate.serialNumber),
  )
  return encodeOcspResponse(
    {
      answers: [{ certificate, status }],
      thisUpdateMs: options.thisUpdateMs ?? now - 1000,
      nextUpdateMs: options.nextUpdateMs ?? now + 60_000,
      nonce,
      responderCertificate: signer === issuer ? undefined : signer.certificate.encoded,
    },
    signer.key,
  )
}

const revoked: OcspStatus = { kind: 'revoked', revokedMs: now - day, reason: 'keyCompromise' }

test('a stapled answer says good, revoked or unknown', async () => {
  verifies('R176')
  const { root, region, leaf, chain, verifier: open } = await chainOfThree()
  const check = async (status: OcspStatus, revocation: RevocationMode) => {
    const verifier = open(revocation)
    verifier.updateCrl(await list(root))
    return outcome(verifier, chain, { ocsp: [await answer(leaf, region, { status })] })
  }
  assert.equal(await check({ kind: 'good' }, 'hard'), 'verified')
  assert.equal(await check(revoked, 'hard'), 'certificate_revoked')
  assert.equal(await check(revoked, 'soft'), 'certificate_revoked')
  assert.equal(await check({ kind: 'unknown' }, 'hard'), 'revocation_unknown')
  assert.equal(await check({ kind: 'unknown' }, 'soft'), 'verified')
  // A good result of before does not outlive an answer that comes with the chain.
  const soft = open('soft')
  assert.equal(outcome(soft, chain), 'verified')
  const bad = [await answer(leaf, region, { status: revoked })]
  assert.equal(outcome(soft, chain, { ocsp: bad }), 'certificate_revoked')
  // What a list condemns no answer can clear.
  const verifier = open()
  verifier.updateCrl(await list(root))
  verifier.updateCrl(await list(region, { revoked: [leaf] }))
  const ocsp = [await answer(leaf, region)]
  assert.equal(outcome(verifier, chain, { ocsp }), 'certificate_revoked')
})

test('an answer counts from the issuer or whom it delegated, in its time, to its question', async () => {
  const { region, root, leaf } = await chainOfThree()
  const responder = (issuer: Holder, extensions: readonly Uint8Array[]) =>
    make({
      commonName: 'responder',
      issuer,
      extensions: [usage('digitalSignature'), ...extensions],
    })
  const signing = purposes(keyPurposeOids.ocspSigning)
  const delegate = await responder(region, [signing])
  const check = async (options: AnswerOptions = {}, nonce?: Uint8Array, about = leaf) => {
    const response = decodeOcspResponse(await answer(about, region, options))
    assert.ok(response.ok)
    const [certificate, issuer] = [leaf.certificate, region.certificate]
    const algorithms = { rsaBitsMin: 2048, curveBitsMin: 256, digests: ['sha256'] as const }
    const result = verifyOcspResponse(response.value, {
      certificate,
      issuer,
      nowMs: now,
      algorithms,
      nonce,
    })
    return result.ok ? result.value.status : result.fault
  }
  assert.equal(await check(), 'good')
  assert.equal(await check({ status: revoked, signer: delegate }), 'revoked')
  assert.equal(await check({ signer: await responder(region, []) }), 'ocsp_signature')
  assert.equal(await check({ signer: await responder(root, [signing]) }), 'ocsp_signature')
  assert.equal(await check({ signer: leaf }), 'ocsp_signature')
  const forger = { ...region, key: MemoryKey.generate('ecdsa-p256') }
  assert.equal(await check({ signer: await responder(forger, [signing]) }), 'ocsp_signature')
  const late = await make({
    commonName: 'responder',
    issuer: region,
    extensions: [signing],
    notAfterMs: now - 2000,
  })
  assert.equal(await check({ signer: late }), 'ocsp_signature')
  assert.equal(await check({ thisUpdateMs: now + 5000 }), 'ocsp_not_yet_valid')
  assert.equal(await check({ nextUpdateMs: now - 5000 }), 'ocsp_expired')
  assert.equal(await check({}, undefined, delegate), 'ocsp_certificate_missing')
  const nonce = hexDecode('0401aa') as Uint8Array
  assert.equal(await check({ nonce }, nonce), 'good')
  assert.equal(await check({}, nonce), 'ocsp_nonce')
  assert.equal(await check({ nonce: hexDecode('0401ab') as Uint8Array }, nonce), 'ocsp_nonce')
})

test('a responder that is revoked clears nobody, unless its issuer says not to ask', async () => {
  const { root, region, leaf, chain, verifier: open } = await chainOfThree()
  const check = async (...more: Uint8Array[]) => {
    const extensions = [purposes(keyPurposeOids.ocspSigning), ...more]
    const signer = await make({ commonName: 'responder', issuer: region, extensions })
    const verifier = open()
    verifier.updateCrl(await list(root))
    // Out of date, so that the leaf needs the answer.
    verifier.updateCrl(await list(region, { revoked: [signer], nextUpdateMs: now - 2000 }))
    return outcome(verifier, chain, { ocsp: [await answer(leaf, region, { signer })] })
  }
  assert.equal(await check(), 'revocation_unknown')
  assert.equal(await check(extension(ocspOids.noCheck, der.null())), 'verified')
})

test('what is no answer is refused with the name of its fault', async () => {
  const { region, leaf } = await chainOfThree()
  const good = await answer(leaf, region)
  const faultOf = (bytes: Uint8Array) => {
    const result = decodeOcspResponse(bytes)
    return result.ok ? 'none' : result.fault
  }
  assert.equal(faultOf(good), 'none')
  assert.equal(faultOf(good.subarray(0, -1)), 'ocsp_malformed')
  assert.equal(faultOf(new Uint8Array(70_000)), 'ocsp_too_large')
  // tryLater, as RFC 6960 §4.2.1 has it.
  assert.equal(faultOf(hexDecode('30030a0103') as Uint8Array), 'ocsp_refused')
})
