// What an agent has heard about its own certificate. It is noted in the home, so that the health
// report knows it after a restart and for a stopped agent. A note counts for one certificate only.

import { hash } from 'node:crypto'
import type { HeldCertificate } from '@myelin/authority'
import { type Clock, describeError, hasReason, type Store, utf8Encode } from '@myelin/base'
import { CertificateVerifier } from '@myelin/identity/x509'

type NoteName = 'certificate-renewal' | 'certificate-revoked'

/** Never rejects: the health report has its own line for a disk that fails. */
export async function noteFailedRenewal(
  store: Store,
  held: HeldCertificate,
  error: unknown,
): Promise<void> {
  if (hasReason(error, 'certificate_revoked')) await note(store, 'certificate-revoked', held, '')
  await note(store, 'certificate-renewal', held, describeError(error))
}

/** Has its own verifier, because the agent's has a policy for peers, which its own certificate need not meet. */
export async function noteIfRevoked(
  store: Store,
  held: HeldCertificate | undefined,
  { list, clock }: { readonly list: Uint8Array; readonly clock: Clock },
): Promise<void> {
  if (held === undefined) return
  const { roots: anchors, chain } = held
  const verifier = new CertificateVerifier({ clock, anchors, intermediates: chain.slice(1) })
  verifier.updateCrl(list)
  const verdict = verifier.verify(chain, { purpose: 'any' })
  if (!verdict.ok && verdict.fault === 'certificate_revoked')
    await note(store, 'certificate-revoked', held, '')
}

/** Undefined if there is no such note about this certificate. */
export async function notedOf(
  store: Store,
  name: NoteName,
  { certificate }: HeldCertificate,
): Promise<string | undefined> {
  const text = Buffer.from(
    (await store.get(`myelin-${name}`).catch(() => undefined)) ?? [],
  ).toString()
  const head = `${hash('sha256', certificate.encoded)}\n`
  return text.startsWith(head) ? text.slice(head.length) : undefined
}

async function note(
  store: Store,
  name: NoteName,
  { certificate }: HeldCertificate,
  text: string,
): Promise<void> {
  await store
    .put(`myelin-${name}`, utf8Encode(`${hash('sha256', certificate.encoded)}\n${text}`))
    .catch(() => {})
}
