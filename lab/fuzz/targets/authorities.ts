// What an authority and its clients read from each other beside certificates: join tokens, trust bundles, questions to the
// OCSP responder. Checksums and signatures would stop nearly every mutation, so twins put the one right, and count on the
// other to let nothing through but the genuine.

import assert from 'node:assert/strict'
import {
  CertificateAuthority,
  decodeEnrolmentToken,
  decodeTrustBundle,
  encodeEnrolmentToken,
  encodeTrustBundle,
} from '@myelin/authority'
import {
  base64urlDecode,
  base64urlEncode,
  concatBytes,
  type Store,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { memoryStore, systemRandom } from '@myelin/base/system'
import { encodePkcs8, sha256 } from '@myelin/crypto'
import { fileKeys, MemoryKey } from '@myelin/identity'
import {
  decodeCertificate,
  decodeOcspResponse,
  der,
  encodeName,
  encodeOcspCertificateId,
  makeCertificate,
} from '@myelin/identity/x509'
import type { FuzzTarget } from '@myelin/testkit'
import { boundsWith, texts } from './bounds.ts'
import { assertWithin } from './identities.ts'

const prefix = 'myelin-ca-'
const checksumBytes = 4
const token = {
  root: sha256(utf8Encode('root')),
  expiresMs: 1_800_000_000_000,
  secret: sha256(utf8Encode('secret')),
  url: 'https://ca.example.org:8443',
}

function readToken(text: string): number | undefined {
  const decoded = decodeEnrolmentToken(text)
  if (!decoded.ok) return undefined
  assertWithin(encodeEnrolmentToken(decoded.value), text)
  return text.length
}

const enrolmentToken: FuzzTarget = {
  name: 'enrolment-token',
  bounds: boundsWith(),
  samples: () => texts(encodeEnrolmentToken(token)),
  tokens: texts(prefix, '_', '-', '='),
  decode: (input) => readToken(Buffer.from(input).toString('latin1')),
}

/** Inputs are what stands before the checksum. */
const enrolmentTokenChecked: FuzzTarget = {
  name: 'enrolment-token-checked',
  bounds: boundsWith(),
  samples: () => {
    const bytes = base64urlDecode(encodeEnrolmentToken(token).slice(prefix.length))
    return [bytes?.slice(0, -checksumBytes) as Uint8Array]
  },
  tokens: texts('https://', 'http://', ':', '/'),
  decode: (input) => {
    const checksum = sha256(input).subarray(0, checksumBytes)
    return readToken(prefix + base64urlEncode(concatBytes(input, checksum)))
  },
}

/** The same each time: a seed names a run. */
const rootKey = MemoryKey.fromPkcs8(encodePkcs8('ed25519', sha256(utf8Encode('bundle'))))
const subject = { commonName: 'Root' }
const root = makeCertificate(
  {
    profile: 'root',
    subject,
    publicKey: rootKey.publicKey,
    serialNumber: Uint8Array.of(1),
    notBeforeMs: 1_700_000_000_000,
    notAfterMs: 1_900_000_000_000,
  },
  { subject: encodeName(subject), key: rootKey },
).then((bytes) => {
  const certificate = decodeCertificate(bytes)
  assert(certificate.ok)
  return certificate.value
})

const trustBundle: FuzzTarget = {
  name: 'trust-bundle',
  bounds: boundsWith({ inputBytesMax: 4096 }),
  samples: async () => {
    const bundle = { generation: 7, issuedMs: 1_750_000_000_000, roots: [await root] }
    return texts(await encodeTrustBundle({ ...bundle, distrusted: [] }, [rootKey]))
  },
  tokens: texts('{', '}', '[', ']', '"payload"', '"signatures"', 'null', ','),
  decode: async (input) => {
    const bundle = decodeTrustBundle(utf8Decode(input) ?? '', {
      roots: [await root],
      generation: 0,
    })
    if (!bundle.ok) return undefined
    assert.equal(bundle.value.generation, 7, 'a bundle that nobody signed was taken')
    return input.length
  },
}

let opened: Promise<CertificateAuthority> | undefined
/** Made when its target's turn comes. */
const authority = () => {
  opened ??= openAuthority()
  return opened
}

async function openAuthority(): Promise<CertificateAuthority> {
  const store: Store = memoryStore()
  const keys = fileKeys({ store, passphrase: undefined, random: systemRandom })
  const made = await CertificateAuthority.open({ path: ':memory:', keys })
  const settings = { algorithm: 'ed25519', capabilities: 0, policy: {} } as const
  await made.createIssuer('root', { ...settings, profile: 'root', subject, lifetimeMs: 1e11 })
  return made
}

/** Whatever is asked, the answer is a response that others can read. */
const ocspResponder: FuzzTarget = {
  name: 'ocsp-responder',
  cost: 10,
  bounds: boundsWith({ inputBytesMax: 1024 }),
  samples: async () => {
    const issuer = (await authority()).issuers.byLabel('root-1')?.certificate
    assert(issuer)
    const names = { subject: issuer.subject.encoded, publicKey: issuer.publicKey }
    const id = encodeOcspCertificateId(names, issuer.serialNumber)
    return [der.sequence(der.sequence(der.sequence(der.sequence(id))))]
  },
  decode: async (input) => {
    const answer = await (await authority()).ocsp.answer(input)
    const decoded = decodeOcspResponse(answer)
    if (answer.length === 5) return undefined
    assert(decoded.ok, 'the responder answers what nobody can read')
    return answer.length
  },
}

export const authorityTargets: readonly FuzzTarget[] = [
  enrolmentToken,
  enrolmentTokenChecked,
  trustBundle,
  ocspResponder,
]
