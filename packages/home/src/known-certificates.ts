// The certificates that peers have shown, stored in the home. If a peer shows no new certificate,
// its last one counts: for mail that a relay brings, for a broadcast, after a restart, and if the
// peer returns without a certificate.

import { describeError, emptyBytes, hexEncode, type Logger, Mutex, type Store } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { type Certificate, decodeCertificate } from '@myelin/identity/x509'
import { type Credentials, decodeCredentials } from '@myelin/session'

const folder = 'peer-certificates/'

export { folder as knownCertificatesFolder }

/**
 * Number of peers whose certificates are kept. The peer that showed its certificate longest ago is
 * forgotten first.
 */
const peersMax = 10_000

export class KnownCertificates {
  readonly #store: Store
  readonly #logger: Logger
  /** Ordered by the time at which the certificate was shown, the latest last. */
  readonly #known = new Map<AgentId, Credentials>()
  readonly #writeMutex = new Mutex()

  private constructor(store: Store, logger: Logger) {
    this.#store = store
    this.#logger = logger
  }

  static async open(store: Store, logger: Logger): Promise<KnownCertificates> {
    const certificates = new KnownCertificates(store, logger)
    for (const key of await store.list(folder)) {
      const agent = parseAgentId(key.slice(folder.length))
      const credentials = decodeCredentials((await store.get(key)) ?? emptyBytes)
      if (agent.ok && credentials.ok && credentials.value !== undefined)
        certificates.#put(agent.value, credentials.value)
    }
    return certificates
  }

  get(agent: AgentId): Credentials | undefined {
    return this.#known.get(agent)
  }

  /** Adds a certificate, which must have been checked and be valid. */
  remember(agent: AgentId, credentials: Credentials): void {
    if (isSame(this.#known.get(agent), credentials)) return
    this.#put(agent, credentials)
    this.#write(() => this.#store.put(folder + agent, credentials.encoded))
  }

  forget(agent: AgentId): void {
    if (this.#known.delete(agent)) this.#write(() => this.#store.delete(folder + agent))
  }

  /** Resolves when everything is on disk. */
  settled(): Promise<void> {
    return this.#writeMutex.settled()
  }

  #put(agent: AgentId, credentials: Credentials): void {
    this.#known.delete(agent)
    const [oldest] = this.#known.keys()
    if (this.#known.size >= peersMax && oldest !== undefined) {
      this.#known.delete(oldest)
      this.#write(() => this.#store.delete(folder + oldest))
    }
    this.#known.set(agent, credentials)
  }

  #write(change: () => Promise<void>): void {
    this.#writeMutex.run(change).catch((error) => {
      this.#logger.log('warn', 'peer-certificate-not-kept', { reason: describeError(error) })
    })
  }
}

/** The last certificate of a peer and its issuers, unverified. Empty if the store has none that can be read. */
export async function storedChain(store: Store, agent: string): Promise<Certificate[]> {
  const credentials = decodeCredentials((await store.get(folder + agent)) ?? emptyBytes)
  const chain = (credentials.ok ? (credentials.value?.chain ?? []) : []).map(decodeCertificate)
  return chain.every((one) => one.ok) ? chain.map(({ value }) => value) : []
}

function isSame(one: Credentials | undefined, other: Credentials): boolean {
  return one === other || (one !== undefined && digestOf(one) === digestOf(other))
}

function digestOf({ encoded }: Credentials): string {
  return hexEncode(sha256(encoded))
}
