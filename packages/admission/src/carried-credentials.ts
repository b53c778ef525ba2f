// Certificates, revocation lists and trust bundles that travel through a store which nobody trusts. Each is
// checked as if a peer or the authority had sent it.

import type { Fabric } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { decodeCertificate } from '@myelin/identity/x509'
import { decodeCredentials } from '@myelin/session'
import { AgentCertificates } from './certificates/agent-certificates.ts'
import type { PeerAuthorizer } from './peer-authorizer.ts'
import { unshownKeyFaults } from './peer-facts.ts'

/** A revocation list begins with this tag of DER. A trust bundle is text. */
const sequenceTag = 0x30

export class CarriedCredentials {
  readonly #fabric: Pick<Fabric, 'id' | 'connect'>
  readonly #certificates: AgentCertificates
  readonly #judge: PeerAuthorizer
  readonly #outdated = new WeakSet<Uint8Array>()

  constructor(
    fabric: Pick<Fabric, 'id' | 'connect'>,
    certificates: AgentCertificates,
    authorizer: PeerAuthorizer,
  ) {
    this.#fabric = fabric
    this.#certificates = certificates
    this.#judge = authorizer
  }

  get isVerifying(): boolean {
    return this.#certificates.isChecking
  }

  get own(): Uint8Array | undefined {
    return this.#certificates.credentials?.encoded
  }

  get expiresMs(): number {
    const leaf = this.#certificates.credentials?.chain[0]
    const decoded = leaf && decodeCertificate(leaf)
    return decoded?.ok ? decoded.value.notAfterMs : 0
  }

  get documents(): ReadonlyMap<string, Uint8Array | undefined> {
    const keeper = this.isVerifying ? AgentCertificates.keeperOf(this.#certificates) : undefined
    return keeper?.documents ?? new Map()
  }

  async merge(url: string, stored: Uint8Array, fetched: Uint8Array | undefined): Promise<boolean> {
    const { verifier, peers, credentials } = this.#certificates
    if (stored[0] === sequenceTag) {
      // The verifier can compare only the lists of issuers that it has met.
      peers.judge(this.#fabric.id, credentials)
      verifier.updateCrl(stored)
    } else {
      const keeper = AgentCertificates.keeperOf(this.#certificates)
      const before = keeper?.trust?.generation
      await keeper?.offer(url, stored)
      if (fetched !== undefined && keeper?.trust?.generation !== before) this.#outdated.add(fetched)
    }
    if (fetched === undefined || this.#outdated.has(fetched)) return false
    return fetched[0] !== sequenceTag || verifier.updateCrl(fetched).ok
  }

  check(agent: AgentId, encoded: Uint8Array): string | undefined {
    const decoded = decodeCredentials(encoded)
    if (!decoded.ok) return decoded.fault
    const { peers } = this.#certificates
    if (!peers.counts(decoded.value ?? { chain: [] })) return undefined
    const decided = peers.judge(agent, decoded.value)
    if (decided.isValid) return undefined
    const { reason } = decided.refusal
    if (reason === 'certificate_expired' && decoded.value)
      this.#judge.past.learn(agent, decoded.value)
    return reason
  }

  /** Why an expired certificate does not count for what its holder has signed earlier. */
  pastRefusalOf(agent: AgentId): string | undefined {
    return this.#judge.past.of(agent)?.refusal
  }

  of(agent: AgentId): Uint8Array | undefined {
    return this.#judge.credentialsOf(agent)?.encoded
  }

  knows(agent: AgentId): boolean {
    return this.#judge.credentialsOf(agent) !== undefined
  }

  refusalOf(agent: AgentId): string | undefined {
    const decision = this.#judge.of(agent)
    return decision.isAdmitted ? undefined : decision.reason
  }

  async meet(agent: AgentId): Promise<void> {
    if (!unshownKeyFaults.includes(this.refusalOf(agent) ?? '')) return
    await this.#fabric.connect(agent).catch(() => {})
  }

  learn(agent: AgentId, encoded: Uint8Array): void {
    const decoded = decodeCredentials(encoded)
    if (decoded.ok && decoded.value !== undefined)
      this.#judge.learnCredentials(agent, decoded.value)
  }
}
