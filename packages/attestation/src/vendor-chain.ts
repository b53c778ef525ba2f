// Checks a chain of certificates up to a vendor's root. A root that comes with evidence counts only
// if its key is pinned here and has signed it. Google issues its root again with the same key, so
// the pins are the SHA-256 of the SubjectPublicKeyInfo.

import { X509Certificate } from 'node:crypto'
import { hexEncode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { type Certificate, CertificateVerifier, decodeCertificate } from '@myelin/identity/x509'
import { type EvidencePolicy, type EvidenceRefusal, refuse } from './evidence.ts'
import { certificatesMax } from './limits.ts'

const serialNumberOid = '2.5.4.5'
const pins = {
  // There are too many makers of TPMs, so the policy names their roots.
  tpm: [],
  // ARK-Milan, ARK-Genoa and ARK-Turin.
  amd: [
    '9f056bee44377e29308cb5ffa895bdfb62d18881fa6bed8d6f075b0204089cb9',
    '429a69c9422aa258ee4d8db5fcda9c6470ef15f8cd5a9cebd6cbc7d90b863831',
    '4f125410563a2ab9a50356f9243f6fe0b6f73de98603f53f90339c70e9d7ad08',
  ],
  aws: ['f2caf5ecc6190b4a8399b78bc58a2bbcd0382375db8a1bfd78a82743874fd225'],
  google: [
    'feb2ea7551ee316ed4bb443c8293b884dbfdea40b603ee3e4f4a897e4580fbae',
    '3ee44512a1af2beb39c889490c60ea3f82e43f5d5a5532f5ab9419f676cd07ec',
  ],
}

/** `chain` begins with the leaf. Returns the path from it to the root. */
export function verifyChain(
  chain: readonly Uint8Array[],
  vendor: keyof typeof pins,
  { roots, atMs = Date.now() }: EvidencePolicy,
):
  | { readonly ok: true; readonly leaf: Certificate; readonly path: readonly Certificate[] }
  | EvidenceRefusal {
  if (chain.length > certificatesMax)
    return refuse('evidence_too_large', 'it has too many certificates')
  const anchors = roots ?? chain.filter((one) => isPinned(one, pins[vendor]))
  if (anchors.length === 0) return refuse('evidence_root', 'its chain contains no trusted root')
  // The certificates of all these vendors break rules for issuers, such as those for key identifiers.
  const policy = { profile: 'plain', isStrict: false } as const
  const verifier = new CertificateVerifier({ clock: { wallMs: () => atMs }, anchors, policy })
  const verified = verifier.verify(chain, { purpose: 'any' })
  if (verified.ok) return { ok: true, leaf: verified.value.leaf, path: verified.value.path }
  const { fault } = verified
  if (fault === 'certificate_expired' || fault === 'certificate_not_yet_valid')
    return refuse('evidence_expired', `a certificate is not valid at this time (${fault})`)
  return refuse('evidence_chain', `its certificates do not lead to a trusted root (${fault})`)
}

/**
 * A key that Android got in the factory cannot be replaced, so Google's verifier (android/keyattestation)
 * ignores the end of its chain. It knows one by the serial number in the name below the root, and checks
 * names, signatures and length. Undefined unless this is such a chain, and sound.
 */
export function verifyFactoryChain(
  chain: readonly Uint8Array[],
  { roots, atMs = Date.now() }: EvidencePolicy,
): ReturnType<typeof verifyChain> | undefined {
  if (chain.length !== 4) return undefined
  const path = chain
    .slice(0, 3)
    .map(decodeCertificate)
    .flatMap((one) => (one.ok ? [one.value] : []))
  const [leaf, batch, intermediate] = path
  if (
    !leaf ||
    !batch ||
    !intermediate?.subject.attributes.some(({ oid }) => oid === serialNumberOid)
  )
    return undefined
  const anchors = roots ?? chain.filter((one) => isPinned(one, pins.google))
  const isSound =
    atMs >= Math.max(batch.notBeforeMs, intermediate.notBeforeMs) &&
    anchors.some((root) => isIssuedBy(intermediate, root)) &&
    isIssuedBy(batch, intermediate.encoded) &&
    isIssuedBy(leaf, batch.encoded)
  return isSound ? { ok: true, leaf, path } : undefined
}

function isIssuedBy({ encoded }: Certificate, issuer: Uint8Array): boolean {
  try {
    const [below, above] = [new X509Certificate(encoded), new X509Certificate(issuer)]
    const hasStrongHash = /sha(?:256|384|512)/i.test(below.signatureAlgorithm ?? '')
    return hasStrongHash && below.issuer === above.subject && below.verify(above.publicKey)
  } catch {
    return false
  }
}

function isPinned(encoded: Uint8Array, keys: readonly string[]): boolean {
  const decoded = decodeCertificate(encoded)
  if (!decoded.ok || !keys.includes(hexEncode(sha256(decoded.value.publicKey)))) return false
  try {
    const root = new X509Certificate(encoded)
    return root.verify(root.publicKey)
  } catch {
    return false
  }
}
