// The dark names that an agent has called, with its caller keys. They are stored, so that waiting mail and stored
// forwards reach their domains after a restart, and take no other path. Keys are sealed with the passphrase of the home.

import { describeError, type Logger, type Random, utf8Encode } from '@myelin/base'
import { equalConstantTime } from '@myelin/crypto'
import { type FeatureHome, NodeError } from '@myelin/feature'
import {
  type AgentId,
  type DocumentForm,
  encryptPlainSecret,
  isSealedSecret,
  openSecret,
  parseAgentId,
  SharedDocument,
  sealSecret,
} from '@myelin/identity'
import { calledNamesPath } from './store-names.ts'

export interface CalledNamesParts {
  readonly home: Pick<FeatureHome, 'store' | 'passphrase'>
  readonly random: Random
  readonly logger: Logger
  /** Whether a name has to stay when there are too many. */
  isNeeded(agent: AgentId): boolean
}

interface StoredName {
  readonly agent: AgentId
  readonly callerKey?: ReturnType<typeof sealSecret> | undefined
  /** True until the domain has answered. Anyone can write the id of an ordinary agent as a dark name. */
  readonly isUnproved?: boolean | undefined
}

/** Beyond this number, the names that were learned first make room. */
const namesMax = 4096

const form: DocumentForm<AgentId, StoredName> = {
  path: calledNamesPath,
  decode: (value) => {
    if (Array.isArray(value) && value.every(isStoredName))
      return value.map((one) => [one.agent, one])
    const message = `${calledNamesPath} in the home is damaged; restore it, or delete it and call each onion service by its address again`
    throw new NodeError('NODE_HOME', message, { kind: 'usage' })
  },
  encode: (entries) => entries.map(([, name]) => name),
}

export class CalledNames {
  readonly #parts: CalledNamesParts
  readonly #document: SharedDocument<AgentId, StoredName>
  /** All names, also those that are not stored. A key is opened when it is first needed, which is slow. */
  readonly #keys = new Map<AgentId, Uint8Array | 'sealed' | 'none'>()
  readonly #faults = new Map<AgentId, string>()
  readonly #writing = new Set<Promise<unknown>>()

  private constructor(parts: CalledNamesParts, document: SharedDocument<AgentId, StoredName>) {
    this.#parts = parts
    this.#document = document
    for (const [agent, { isUnproved }] of document.entries)
      if (isUnproved !== true || parts.isNeeded(agent)) this.#read(agent)
  }

  /** Throws `NODE_HOME` if the document is damaged. */
  static async open(parts: CalledNamesParts): Promise<CalledNames> {
    const names = new CalledNames(parts, await SharedDocument.open(parts.home.store, form))
    // These were stored before the home got its passphrase.
    for (const [agent, name] of [...names.#document.entries]) {
      const callerKey = encryptPlainSecret(name.callerKey, names.#sealing(agent))
      if (callerKey !== undefined) await names.#document.put(agent, { ...name, callerKey })
    }
    return names
  }

  get agents(): readonly AgentId[] {
    return [...this.#keys.keys()]
  }

  /** Why names could not be stored, or their keys not be opened. */
  get faults(): readonly string[] {
    return [...new Set(this.#faults.values())]
  }

  has(agent: AgentId): boolean {
    return this.#keys.has(agent)
  }

  callerKeyOf(agent: AgentId): Uint8Array | undefined {
    const known = this.#keys.get(agent)
    if (known !== 'sealed') return known === 'none' ? undefined : known
    const sealed = this.#document.entries.get(agent)?.callerKey
    const opened = sealed && openSecret(sealed, this.#sealing(agent))
    if (opened?.ok === false)
      this.#faults.set(agent, `a stored caller key cannot be opened (${opened.fault})`)
    this.#keys.set(agent, opened?.ok ? opened.value : 'none')
    return this.callerKeyOf(agent)
  }

  /** A new key replaces the one before, and a name without a key keeps it. */
  add(agent: AgentId, callerKey: Uint8Array | undefined, { isStored = true } = {}): void {
    if (!this.has(agent)) this.#read(agent)
    const before = callerKey && this.callerKeyOf(agent)
    const isSame = callerKey === undefined || (before && equalConstantTime(before, callerKey))
    if (this.has(agent) && isSame) return
    if (!this.has(agent)) this.#makeRoom()
    this.#keys.set(agent, callerKey ?? 'none')
    this.#faults.delete(agent)
    if (!isStored) return
    const sealed = callerKey && sealSecret(callerKey, this.#sealing(agent))
    const { isUnproved } = this.#document.entries.get(agent) ?? { isUnproved: true }
    this.#store({ agent, callerKey: sealed, isUnproved })
  }

  /** Call it when a domain has answered, so that its name is loaded at each start. */
  confirm(agent: AgentId): void {
    const stored = this.#document.entries.get(agent)
    if (stored?.isUnproved) this.#store({ ...stored, isUnproved: undefined })
  }

  #store(name: StoredName): void {
    const { agent } = name
    this.#write(this.#document.put(agent, name)).catch((error) => {
      const reason = describeError(error)
      this.#faults.set(agent, `the address of an onion service is not stored: ${reason}`)
      this.#parts.logger.log('warn', 'dark-name-not-stored', { reason })
    })
  }

  /** Resolves with whether the name was known, when its removal is durable. */
  async forget(agent: AgentId): Promise<boolean> {
    const wasKnown = this.#keys.delete(agent)
    this.#faults.delete(agent)
    if (wasKnown) await this.#write(this.#document.remove(agent).durable)
    return wasKnown
  }

  /** Applies what other processes have changed. Returns the names that they have added. */
  refresh(): readonly AgentId[] {
    const changed = [...this.#document.refresh().keys()]
    for (const agent of changed) this.#read(agent)
    return changed.filter((agent) => this.has(agent))
  }

  /** Resolves when no write is in progress. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#writing)
  }

  #read(agent: AgentId): void {
    const stored = this.#document.entries.get(agent)
    if (stored === undefined) this.#keys.delete(agent)
    else this.#keys.set(agent, stored.callerKey === undefined ? 'none' : 'sealed')
  }

  /** A key cannot be found again, so names without one go first. */
  #makeRoom(): void {
    if (this.#keys.size < namesMax) return
    const isSpare = (agent: AgentId): boolean => !this.#parts.isNeeded(agent)
    const { agents } = this
    const dropped =
      agents.find((agent) => this.#keys.get(agent) === 'none' && isSpare(agent)) ??
      agents.find(isSpare)
    if (dropped !== undefined) this.forget(dropped).catch(() => {})
  }

  #sealing(agent: AgentId): Parameters<typeof sealSecret>[1] {
    const { home, random } = this.#parts
    return { passphrase: home.passphrase, random, associatedData: utf8Encode(agent) }
  }

  async #write(change: Promise<unknown>): Promise<void> {
    this.#writing.add(change)
    await change.finally(() => this.#writing.delete(change))
  }
}

function isStoredName(value: unknown): value is StoredName {
  const { agent, callerKey } = Object(value)
  const isKey = callerKey === undefined || isSealedSecret(Object(callerKey))
  return typeof agent === 'string' && parseAgentId(agent).ok && isKey
}
