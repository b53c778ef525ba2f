// Lets the agents of one authority work together without having met. Each stores its certificate in the
// broker, and the revocation lists and trust bundles that it has fetched. The reader checks them all.

import { equalBytes, Mutex, withDeadline } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { hasCode } from '../errors.ts'
import { queuesMax } from '../limits.ts'
import type { BrokerLink } from './broker-link.ts'
import { certificateKeptMs, credentialsMs, documentKeptMs, pollMs } from './limits.ts'
import { ListWait } from './list-wait.ts'

/** The certificates of this agent and of others. */
export interface AgentCredentials {
  /** Whether the agent looks at the certificates of others. */
  readonly isVerifying: boolean
  /** The agent's own certificate, which is the same object until it is renewed, and its end. */
  readonly own: Uint8Array | undefined
  readonly expiresMs: number
  /** The addresses of the lists and trust bundles that the agent needs, with what it has fetched there. */
  readonly documents: ReadonlyMap<string, Uint8Array | undefined>
  /** Takes a stored document if it is genuine and newer. Resolves with whether the fetched one should replace it. */
  merge(url: string, stored: Uint8Array, fetched: Uint8Array | undefined): Promise<boolean>
  /**
   * Returns why a certificate is refused. The lists of its issuers are among the documents from then on, and
   * an expired one counts for what its holder has signed earlier.
   */
  check(agent: AgentId, certificate: Uint8Array): string | undefined
  /** The agent's rules use the certificate from now on, if it is valid. */
  learn(agent: AgentId, certificate: Uint8Array): void
  /** The certificate that the agent has of that one. */
  of(agent: AgentId): Uint8Array | undefined
  /** Whether it has one. */
  knows(agent: AgentId): boolean
  /** Why the agent's rules do not admit that one. */
  refusalOf(agent: AgentId): string | undefined
  /** Why an expired certificate does not count for what its holder has signed earlier. */
  pastRefusalOf(agent: AgentId): string | undefined
  /** Tries a session with an agent that lacks only the proof of its post-quantum key. */
  meet?(agent: AgentId): Promise<void>
}

const revoked = 'certificate_revoked'
/** Other jobs wait no longer than this for the first session with an agent, in ms. */
const meetMs = 5000
const advice: Readonly<Record<string, string>> = {
  not_trusted: '; invite it, or enrol both agents and set certificates.admission',
  post_quantum_key_missing: '; connect the two agents once, or run "myelin trust pin"',
  post_quantum_key_unknown:
    '; run "myelin trust pin", or let a post-quantum authority certify its key',
}

type Kind = 'certificate' | 'list'

interface Lookup {
  isRunning: boolean
  readonly atMs: number
  readonly done: Promise<void>
}

export class CredentialExchange {
  readonly #link: BrokerLink
  readonly #self: AgentId
  readonly #credentials: AgentCredentials
  /** The last search for the certificate of each agent, by the name of that, and why it was refused. */
  readonly #lookups = new Map<string, Lookup>()
  readonly #faults = new Map<AgentId, string>()
  readonly #lists: ListWait
  /** What was last compared with the broker. */
  #own: Uint8Array | undefined
  #documents: AgentCredentials['documents'] = new Map()
  #ownFault: string | undefined
  #syncedMs = Number.NEGATIVE_INFINITY
  readonly #syncMutex = new Mutex()
  #syncing: Promise<void> = Promise.resolve()
  /** When this agent has last stored a content, so that two with different ones do not keep replacing them. */
  #storedMs = new WeakMap<Uint8Array, number>()

  constructor(link: BrokerLink, self: AgentId, credentials: AgentCredentials) {
    this.#link = link
    this.#self = self
    this.#credentials = credentials
    this.#lists = new ListWait(link.clock, credentials)
    link.resets.add(() => {
      this.#storedMs = new WeakMap()
      this.#syncedMs = Number.NEGATIVE_INFINITY
    })
  }

  /** Says of an agent why it is not admitted, whatever its roles. */
  refusalOf(agent: AgentId): string | undefined {
    const reason = this.isRevoked(agent) ? revoked : this.#credentials.refusalOf(agent)
    if (reason === undefined) return undefined
    const fault = this.#credentials.pastRefusalOf(agent) ?? this.#faults.get(agent) ?? reason
    return `is not admitted here (${fault})${advice[fault] ?? ''}`
  }

  /** Whether the certificate that an agent has in the broker was revoked when it was last checked. */
  isRevoked(agent: AgentId): boolean {
    return (agent === this.#self ? this.#ownFault : this.#faults.get(agent)) === revoked
  }

  heard(announcement: string): void {
    const [kind, name = ''] = announcement.split(' ')
    if (kind === 'list') this.#syncedMs = Number.NEGATIVE_INFINITY
    if (kind === 'certificate') this.#lookups.delete(name)
  }

  /** Resolves when the broker has this agent's certificate, and the agent has the broker's lists. */
  sync(): Promise<void> {
    const { own, documents } = this.#credentials
    const nowMs = this.#link.clock.monotonicMs()
    const known = this.#documents
    const isSame =
      own === this.#own &&
      documents.entries().every(([url, one]) => known.has(url) && known.get(url) === one)
    if (isSame && nowMs - this.#syncedMs < credentialsMs) return this.#syncing
    this.#lists.begin()
    this.#own = own
    this.#documents = documents
    this.#syncedMs = nowMs
    const sync = async () => {
      await Promise.all([this.#syncOwn(), ...documents.keys().map((url) => this.#syncList(url))])
      this.#ownFault = own && this.#credentials.check(this.#self, own)
    }
    this.#syncing = this.#syncMutex.run(sync).catch((error) => {
      this.#syncedMs = Number.NEGATIVE_INFINITY
      throw error
    })
    return this.#syncing
  }

  /** Applies a rule to an agent, after reading its certificate and the lists for that if they are needed. */
  async admits(agent: AgentId, isAllowed: () => boolean): Promise<boolean> {
    if (await this.#admits(agent, isAllowed)) return true
    const limit = { clock: this.#link.clock, timeoutMs: meetMs, what: 'a first session' }
    await withDeadline(Promise.resolve(this.#credentials.meet?.(agent)), limit).catch(() => {})
    return isAllowed() && !this.isRevoked(agent)
  }

  async #admits(agent: AgentId, isAllowed: () => boolean): Promise<boolean> {
    const isKnown = this.#credentials.knows(agent)
    // This adds the lists for a certificate that the home has kept. For a stranger, it would log a refusal.
    if (isKnown) isAllowed()
    await this.sync()
    if (!this.#credentials.isVerifying || agent === this.#self) return isAllowed()
    await this.#lists.fetched()
    if (!isKnown) await this.lookUp(agent, credentialsMs)
    if (this.isRevoked(agent) || !isAllowed()) await this.lookUp(agent, 0)
    return isAllowed() && !this.isRevoked(agent)
  }

  /** Reads the certificate of an agent, unless that was done within `ageMs` and none was announced since. */
  async lookUp(agent: AgentId, ageMs: number): Promise<void> {
    if (!this.#credentials.isVerifying) return
    const name = this.#nameOf('certificate', agent)
    const atMs = this.#link.clock.monotonicMs()
    const known = this.#lookups.get(name)
    if (known !== undefined && (known.isRunning || atMs - known.atMs < ageMs)) await known.done
    else {
      if (this.#lookups.size >= 2 * queuesMax)
        for (const cache of [this.#lookups, this.#faults]) cache.clear()
      const done = this.#learn(agent, name)
        .catch((error) => {
          this.#lookups.delete(name)
          throw error
        })
        .finally(() => {
          lookup.isRunning = false
        })
      const lookup: Lookup = { atMs, done, isRunning: true }
      this.#lookups.set(name, lookup)
      await done
    }
  }

  async #learn(agent: AgentId, name: string): Promise<void> {
    const certificate = await this.#read(name)
    if (certificate === undefined) return void this.#faults.delete(agent)
    // It counts only after the lists of its issuers.
    this.#credentials.check(agent, certificate)
    await this.sync()
    await this.#lists.fetched()
    const fault = this.#credentials.check(agent, certificate)
    if (fault !== undefined) return void this.#faults.set(agent, fault)
    this.#faults.delete(agent)
    this.#credentials.learn(agent, certificate)
  }

  async #syncOwn(): Promise<void> {
    const { own, expiresMs } = this.#credentials
    if (own === undefined) return
    const stored = await this.#read(this.#nameOf('certificate', this.#self))
    if (stored === undefined || !equalBytes(stored, own))
      await this.#write('certificate', this.#self, own, expiresMs)
  }

  async #syncList(url: string): Promise<void> {
    const stored = await this.#read(this.#nameOf('list', url))
    const fetched = this.#credentials.documents.get(url)
    if (stored !== undefined && fetched !== undefined && equalBytes(stored, fetched)) return
    const replaces = stored === undefined || (await this.#credentials.merge(url, stored, fetched))
    if (replaces && fetched !== undefined) await this.#write('list', url, fetched, 0)
  }

  async #read(name: string): Promise<Uint8Array | undefined> {
    return this.#link.key.open(
      `document ${name}`,
      await this.#link.use((broker) => broker.document(name)),
    )
  }

  async #write(kind: Kind, of: string, content: Uint8Array, expiresMs: number): Promise<void> {
    const link = this.#link
    const name = this.#nameOf(kind, of)
    const nowMs = link.clock.monotonicMs()
    if (nowMs - (this.#storedMs.get(content) ?? -Infinity) < pollMs) return
    const sealed = link.key.seal(`document ${name}`, content)
    const keptMs = kind === 'certificate' ? certificateKeptMs : documentKeptMs
    const untilMs = Math.max(expiresMs, link.clock.wallMs()) + keptMs
    try {
      await link.use((broker) => broker.putDocument(name, sealed, untilMs))
    } catch (error) {
      // The jobs in a full broker have to go on.
      if (hasCode(error, 'JOB_FULL')) return
      throw error
    }
    this.#storedMs.set(content, nowMs)
    link.broker.announce(`${kind} ${name}`)
  }

  #nameOf(kind: Kind, of: string): string {
    return this.#link.key.nameOf(`${kind} ${of}`)
  }
}
