// An agent's certificate, key and trusted roots in one document, so that they are replaced together
// or not at all. The key is not encrypted: it only lives as long as its certificate, and TLS needs
// it in this form.

import { type Store, utf8Decode, utf8Encode } from '@myelin/base'
import { MemoryKey } from '@myelin/identity'
import { type Certificate, decodeCertificate, decodePemChain } from '@myelin/identity/x509'
import { AuthorityError } from '../errors.ts'
import { pemOf } from '../issuing/issuer-table.ts'
import type { Enrolled } from './enrol.ts'

/** A certificate with its private key. */
export interface HeldCertificate extends Enrolled {
  readonly key: MemoryKey
}

/** The trusted roots according to the newest trust bundle. */
export interface Trust {
  /** 0 before the first bundle. */
  readonly generation: number
  readonly roots: readonly Certificate[]
  /** The same as in `TrustBundle`. */
  readonly distrusted: readonly string[]
}

export interface HeldState {
  readonly held: HeldCertificate
  readonly trust: Trust
}

const documentName = 'certificate.json'

export async function loadHeld(store: Store): Promise<HeldState | undefined> {
  const bytes = await store.get(documentName)
  if (bytes === undefined) return undefined
  try {
    const fields = JSON.parse(utf8Decode(bytes) ?? '') as Readonly<Record<string, unknown>>
    const [chain, roots, trusted] = [fields.chain, fields.roots, fields.trusted].map(certificatesIn)
    const [certificate] = chain ?? []
    if (!chain || !roots || !trusted || certificate === undefined)
      throw new Error('no certificates')
    const key = MemoryKey.fromPem(String(fields.key))
    const held = {
      chain: chain.map(encodedOf),
      certificate,
      roots: roots.map(encodedOf),
      key,
      url: String(fields.url),
    }
    const distrusted = (fields.distrusted as readonly unknown[]).map(String)
    return { held, trust: { generation: Number(fields.generation), roots: trusted, distrusted } }
  } catch {
    const message = `${documentName} is damaged; delete it and enrol again with a new token`
    throw new AuthorityError('AUTHORITY_STORE', message, { kind: 'usage' })
  }
}

/** Resolves when the state is durable. */
export function saveHeld(store: Store, { held, trust }: HeldState): Promise<void> {
  const fields = {
    url: held.url,
    chain: pemOf(held.chain),
    roots: pemOf(held.roots),
    generation: trust.generation,
    trusted: pemOf(trust.roots.map(encodedOf)),
    distrusted: trust.distrusted,
    key: held.key.exportPem(),
  }
  return store.put(documentName, utf8Encode(`${JSON.stringify(fields, null, 2)}\n`))
}

const encodedOf = ({ encoded }: Certificate): Uint8Array => encoded

function certificatesIn(text: unknown): Certificate[] {
  const chain = decodePemChain(String(text))
  if (!chain.ok) throw new Error(chain.fault)
  return chain.value.map((bytes) => {
    const certificate = decodeCertificate(bytes)
    if (certificate.ok) return certificate.value
    throw new Error(certificate.fault)
  })
}
