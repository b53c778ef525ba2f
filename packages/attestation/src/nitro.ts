// Attestation documents of AWS Nitro Enclaves.

import {
  type EvidencePolicy,
  type EvidenceVerdict,
  forged,
  genuine,
  malformed,
} from './evidence.ts'
import { hexOf, mapOf, type Sign1 } from './signatures.ts'
import { verifyChain } from './vendor-chain.ts'

export function readNitro(document: Sign1, policy: EvidencePolicy): EvidenceVerdict {
  const { claims } = document
  const [bundle, pcrs] = [claims.get('cabundle'), mapOf(claims.get('pcrs'))]
  if (!Array.isArray(bundle) || pcrs === undefined) return malformed
  const certificates = [claims.get('certificate'), ...bundle]
  if (!certificates.every((one) => one instanceof Uint8Array)) return malformed
  const chain = verifyChain(certificates, 'aws', policy)
  if (!chain.ok) return chain
  if (!document.isSignedBy(chain.leaf.publicKey)) return forged
  const measurement = hexOf(pcrs.get(0))
  return genuine({
    kind: 'nitro',
    measurement,
    nonce: hexOf(claims.get('nonce')),
    claims: {
      ...Object.fromEntries(
        [1, 2, 3, 4, 8].map((index) => [`pcr${index}`, hexOf(pcrs.get(index))]),
      ),
      userData: hexOf(claims.get('user_data')),
      publicKey: hexOf(claims.get('public_key')),
    },
    weaknesses: /[^0]/.test(measurement) ? {} : { debug: 'the enclave runs in debug mode' },
  })
}
