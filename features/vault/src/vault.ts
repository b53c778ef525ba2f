// A vault as programs use it: keys and values that several agents share. Each of them has a copy,
// which it can read and change without a connection.

import { hexEncode } from '@myelin/base'
import { is } from '@myelin/base/options'
import type { AgentId } from '@myelin/identity'
import type { Batch, SeenBatch } from './batches/batch.ts'
import { keyMark } from './batches/data-keys.ts'
import {
  conflictsBelow,
  historyOf,
  latestChanges,
  type VaultChange,
  type VaultConflict,
} from './changes.ts'
import type { VaultCleaned } from './cleaning.ts'
import {
  type EntryChange,
  type ListedUpdates,
  listedUpdates,
  readableValue,
  updatesOf,
} from './entry-value.ts'
import { checkOptions, VaultError } from './errors.ts'
import type { KeyRange } from './keys/key-tree.ts'
import { Opening, type VaultParts } from './opening.ts'
import {
  changesRules,
  keysRules,
  syncRules,
  type VaultKeysOptions,
  type VaultSyncOptions,
  type VaultWriteOptions,
  writeRules,
} from './options.ts'
import type { VaultMembers, VaultSynced } from './ports.ts'
import { proveEntry } from './prove-entry.ts'
import type { VaultProof } from './receipts/proof.ts'
import { checkReplica, type ReplicaCheck } from './replica/check.ts'
import { countDropped } from './replica/conflicts.ts'
import type { Lacks, VaultLack } from './replica/lacks.ts'
import type { Replica, Taken } from './replica/replica.ts'
import type { WriteTerms } from './replica/writer.ts'
import { type ConsentRecord, consentRecords } from './rights/consents.ts'
import type { VaultRight, VaultRule } from './rights/rules.ts'
import { isEntryKey, type VaultTransaction } from './transaction.ts'
import { decodeVersion, encodeVersion } from './version.ts'
import { ChangeFeed, type VaultChangesOptions } from './watch/change-feed.ts'
import type { WatchedVaultChange } from './watch/change-pages.ts'
import { type VaultNews, Watchers } from './watch/watchers.ts'

/** The properties of a vault that change, at one moment. */
export type VaultStatus = Pick<Vault, 'isReadable' | 'isAwaitingContent' | 'lack' | 'size'>

export class Vault implements AsyncDisposable {
  /** Hexadecimal. */
  readonly id: string
  /** The copy of this agent, for synchronisation. */
  replica!: Replica
  /** Its changes page by page, for readers in other processes. */
  feed!: ChangeFeed
  lacks!: Lacks
  #parts!: VaultParts
  #opening!: Opening
  readonly #watchers = new Watchers()
  readonly #guards = new Set<() => void>()

  constructor(parts: VaultParts) {
    this.id = hexEncode(parts.id)
    this.load(parts)
    this.watch(({ taken }) => {
      // Further permits of the same parcel may settle it.
      if (taken.permits.length > 0 && this.hasCoOwners) queueMicrotask(() => this.review())
    })
    this.watch(({ batch, taken }) => this.#opening.writer.reviewSums(batch, taken))
  }

  /** Begins with what a store has. After a failed write, the same vault goes on with a new opening of its file. */
  protected load(parts: VaultParts): void {
    this.#opening?.transactions.close()
    this.#parts = parts
    this.#opening = new Opening(parts, this.#watchers)
    const { replica, lacks, index } = this.#opening
    this.replica = replica
    this.lacks = lacks
    const followed = {
      ...parts,
      replica,
      self: parts.signer.agent,
      keysIn: (range: KeyRange) => index.list(range),
    }
    if (this.feed === undefined) this.feed = new ChangeFeed(followed)
    else this.feed.load(followed)
  }

  get founder(): AgentId {
    return this.#parts.founder
  }

  /** Returns a value as this agent knows it. Undefined if there is none. */
  get<Value = unknown>(key: string): Value | undefined {
    return readableValue(key, this.#opening.transactions.read(key)) as Value | undefined
  }

  /** The changes of which an entry consists, for programs in other processes. */
  entry(key: string): readonly EntryChange[] {
    return this.#opening.transactions.read(key)
  }

  /** The updates of a document, for the library that merges them. */
  updates(key: string): readonly Uint8Array[] {
    return updatesOf(this.#opening.transactions.read(key))
  }

  /** The same as an export has them. */
  listedUpdates(key: string): ListedUpdates {
    return listedUpdates(this.#opening.transactions.read(key))
  }

  /** The keys with a prefix, sorted. For pages, pass a `limit`, and the last key of a page as `after`. */
  keys(prefix = '', options: VaultKeysOptions = {}): readonly string[] {
    checkOptions('vault.keys', options, keysRules)
    const { after, limit } = options
    this.#opening.access.requireKeys()
    if (limit !== undefined && !(Number.isSafeInteger(limit) && limit >= 0))
      throw new VaultError('VAULT_INPUT', `the limit ${limit} is no whole number from 0 on`)
    if (after !== undefined && typeof after !== 'string')
      throw new VaultError('VAULT_INPUT', '"after" is a key')
    this.lacks.requireList()
    return this.#opening.index.list({ prefix: String(prefix), after, limit })
  }

  /** Stores a value. Resolves when it is on the disk of this agent. Others get it when they can. */
  async set(key: string, value: unknown, options?: VaultWriteOptions): Promise<void> {
    const terms = this.#termsOf('vault.set', options)
    await this.#opening.transactions.single((transaction) => transaction.set(key, value), terms)
  }

  async delete(key: string, options?: VaultWriteOptions): Promise<void> {
    const terms = this.#termsOf('vault.delete', options)
    await this.#opening.transactions.single((transaction) => transaction.delete(key), terms)
  }

  /** Adds to a number. What several agents add at the same time is all counted. */
  async add(key: string, amount = 1, options?: VaultWriteOptions): Promise<void> {
    const terms = this.#termsOf('vault.add', options)
    await this.#opening.transactions.single((transaction) => transaction.add(key, amount), terms)
  }

  /** Adds an update of a document that a library such as Yjs merges. */
  async append(key: string, update: Uint8Array, options?: VaultWriteOptions): Promise<void> {
    const terms = this.#termsOf('vault.append', options)
    await this.#opening.transactions.single((transaction) => transaction.append(key, update), terms)
  }

  /**
   * Makes several changes together, when `change` has returned or its promise has resolved. If it
   * throws, nothing is stored. The transactions of one program run one after the other. Resolves with
   * the place of the changes, for `receipt`.
   */
  async transaction(
    change: (transaction: VaultTransaction) => unknown,
    options?: VaultWriteOptions,
  ): Promise<number> {
    return await this.#opening.transactions.run(change, this.#termsOf('vault.transaction', options))
  }

  /** Lets `check` refuse each change of entries, right before it is stored. */
  guardWrites(check: () => void): Disposable {
    this.#guards.add(check)
    return { [Symbol.dispose]: () => void this.#guards.delete(check) }
  }

  /** Names all that this copy has. Another member can wait for it with `sync`. */
  version(): string {
    return encodeVersion(this.#parts.id, this.replica.logs.heads())
  }

  /** Whether this copy has all that a `version` names. */
  has(version: string): boolean {
    return this.lacks.hasAll(decodeVersion(this.#parts.id, version))
  }

  /**
   * Calls the other members. Resolves when this copy has what the reachable ones have, and they have
   * what it had, also the changes that you have not awaited. The options make it wait for more.
   */
  async sync(options: VaultSyncOptions = {}): Promise<VaultSynced> {
    checkOptions('vault.sync', options, syncRules)
    const { version, copies, signal } = options
    const heads = version === undefined ? [] : decodeVersion(this.#parts.id, version)
    if (this.#opening.members === undefined)
      throw new VaultError('VAULT_INPUT', 'this vault has no exchange')
    await this.#opening.writer.flushed()
    return await this.#opening.members.sync({ heads, copies, signal })
  }

  /** Called by the exchange of this copy. */
  syncBy(members: VaultMembers): void {
    this.#opening.members = members
  }

  /** Begins the log of a new vault. */
  async found(permits: Uint8Array): Promise<void> {
    await this.#opening.writer.write(permits)
  }

  /**
   * Reads the changes of this and other agents in the order in which they take effect here, from this
   * call on or behind the cursor `after`. If some are gone, a `reset` and all entries take their place.
   */
  changes(options: VaultChangesOptions = {}): AsyncGenerator<WatchedVaultChange> {
    checkOptions('vault.changes', options, changesRules)
    return this.feed.changes(options)
  }

  /** Whether this agent has the keys. Without them, it carries the vault for others. */
  get isReadable(): boolean {
    return !this.#parts.keys.isEmpty
  }

  /** Whether this copy was joined, and has not got all the content of another one yet. */
  get isAwaitingContent(): boolean {
    return this.lacks.isAwaitingContent
  }

  /** What this copy knows that it lacks. Reads that need it throw `VAULT_UNKNOWN`. */
  get lack(): VaultLack | undefined {
    return this.lacks.present
  }

  /** The number of batches in this copy. */
  get size(): number {
    return this.#parts.store.size
  }

  /** Returns the properties that change. An attached program can read them only this way. */
  async status(): Promise<VaultStatus> {
    const { isReadable, isAwaitingContent, lack, size } = this
    return { isReadable, isAwaitingContent, lack, size }
  }

  /**
   * Resolves with the changes in later batches than `after`, as soon as there are any, and with the
   * place to continue from. After `signal`, it resolves with what there is.
   */
  async changesAfter(
    after: number,
    options: { readonly signal?: AbortSignal } = {},
  ): Promise<{ readonly changes: readonly VaultChange[]; readonly after: number }> {
    checkOptions('vault.changesAfter', options, { signal: is.signal })
    const { signal } = options
    this.#opening.access.requireKeys()
    return await this.feed.batchesAfter(after, signal)
  }

  /** The changes in the last `count` batches, the latest first. */
  latestChanges(count: number): readonly VaultChange[] {
    return latestChanges(this.#opening, count)
  }

  /** Everything that happened to an entry, as far as it was not cleaned up; the oldest first. */
  history(key: string): readonly VaultChange[] {
    this.#opening.access.requireKeys()
    return isEntryKey(key) ? historyOf(this.#opening, key) : []
  }

  /**
   * Proves the newest change of an entry to anyone, without the vault: who has written it, and that
   * this agent has it. Nothing else is shown. Check the proof with `verifyProof`.
   */
  async prove(key: string): Promise<VaultProof> {
    const parts = { ...this.#parts, entries: this.replica.entries, tree: this.#opening.tree }
    return await proveEntry(parts, key, this.#opening.access.changesOf(key))
  }

  /**
   * Finds what was changed in the file of this copy from outside. The entries are corrected at once;
   * for damaged batches see `Exchange.repair`.
   */
  async check(signal?: AbortSignal): Promise<ReplicaCheck> {
    const parts = { replica: this.replica, store: this.#parts.store, tree: this.#opening.tree }
    const check = await checkReplica(parts, signal)
    const lacksOnlyValues = check.damaged.every(({ valuesOf }) => valuesOf !== undefined)
    if (!check.areEntriesWhole && lacksOnlyValues) this.mergeAgain()
    return check
  }

  /**
   * Erases the values in this copy that were replaced or deleted more than `olderThanMs` ago. `history`
   * does not show them any more. An owner also signs that they are gone, with their batches and deletions.
   * Then no member passes them on, and each erases them when it cleans.
   */
  async clean(olderThanMs: number): Promise<VaultCleaned> {
    return await this.#opening.cleaning
      .clean(olderThanMs)
      .finally(() => this.#opening.members?.listChanged())
  }

  /**
   * The changes below a prefix that have lost against a concurrent one, or that a change of rights has
   * dropped; the oldest first. The first kind is listed until a writer that has it sets or deletes the entry.
   */
  conflicts(prefix = ''): readonly VaultConflict[] {
    this.#opening.access.requireKeys()
    if (typeof prefix !== 'string') throw new VaultError('VAULT_INPUT', 'a prefix is a string')
    return conflictsBelow(this.#opening, prefix)
  }

  /** How many changes of each agent `conflicts` lists as revoked. */
  dropped(): ReadonlyMap<AgentId, number> {
    return countDropped(this.#opening)
  }

  /** The agents that can change the members. At first, that is the founder. */
  owners(): readonly AgentId[] {
    return this.#opening.permissions.owners()
  }

  /** Whether an agent other than the founder is an owner, or was one. */
  get hasCoOwners(): boolean {
    return this.#opening.permissions.hasCoOwners
  }

  /** The agent from which a joined copy gets its first content. */
  get inviter(): AgentId {
    return this.#parts.inviter ?? this.founder
  }

  /** What other agents may do. The founder may do everything. */
  members(): ReadonlyMap<AgentId, readonly VaultRule[]> {
    return this.#opening.permissions.members(this.#parts.clock.wallMs())
  }

  /** What the founder has ever permitted, and what has become of it. */
  consents(): readonly ConsentRecord[] {
    const { id: vault, founder } = this
    const nowMs = this.#parts.clock.wallMs()
    return consentRecords(this.replica.permits.valid(), { vault, founder, nowMs })
  }

  /** Whether an agent has rights, or has some that expired: it could still backdate a change. */
  hasPermit(agent: AgentId): boolean {
    if (agent === this.founder && this.hasCoOwners && this.#opening.permissions.isOwner(agent))
      return true
    return (this.#opening.permissions.of(agent).at(-1)?.rules.length ?? 0) > 0
  }

  may(agent: AgentId, right: VaultRight, key?: string): boolean {
    return this.#opening.permissions.may(agent, right, this.#parts.clock.wallMs(), key)
  }

  /** Whether an agent without a copy may get an entry for a purpose. */
  mayAsk(agent: AgentId, question: { readonly key: string; readonly purpose: string | undefined }) {
    return (
      this.#opening.permissions.isOwner(agent) ||
      this.#opening.permissions.mayAsk(agent, question, this.#parts.clock.wallMs())
    )
  }

  /**
   * Says what an agent may do from now on; nothing, without rules. Only an owner can do this. Before it
   * narrows or ends a right to write, it gets the agent's work from the reachable members, and that stays.
   * All else that the agent writes without permission is dropped by everyone who has heard of this.
   * Rejects with `VAULT_FORBIDDEN`, and permits nothing, if roles keep the vault from a new member.
   */
  async permit(agent: AgentId, rules: readonly VaultRule[]): Promise<void> {
    await this.#opening.sharing.permit(agent, rules)
  }

  /** Makes a reachable reader an owner in place of this agent, which can go on reading and writing. */
  async handOver(agent: AgentId): Promise<void> {
    await this.#opening.sharing.handOver(agent)
  }

  /**
   * Lets the changes of an agent count that a change of rights has dropped, as far as this copy and the
   * reachable members have them. Only an owner can do this. Resolves with their number.
   */
  async recover(agent: AgentId): Promise<number> {
    const { count, hasAdopted } = await this.#opening.sharing.recover(agent)
    await this.#opening.sharing.review()
    // The state that an accepted checkpoint names may be lost with its signer.
    await this.#opening.cleaning.renewList({ mayLack: hasAdopted })
    this.#opening.members?.listChanged()
    return count
  }

  /** Whether a permit names this data key. */
  isNamedKey(epoch: number, key: Uint8Array, options?: { readonly mayBeVoid: boolean }): boolean {
    return this.#opening.permissions.namesKey(keyMark(epoch, key), options)
  }

  /**
   * Call this with what others have. If they have more of this agent's log than it has itself, it was
   * restored from a backup, and continues in a new log, so that it signs no number twice. Returns
   * whether that was so.
   */
  noticeHeads(heads: readonly SeenBatch[]): boolean {
    const isOlder = heads.some(
      (head) => this.#opening.writer.mayLack(head) && this.replica.lacks(head),
    )
    if (isOlder) this.#opening.writer.renew()
    return isOlder
  }

  /** Resolves when all batches so far are on the disk, and what they withdraw is written again. */
  settled(): Promise<void> {
    return this.#opening.writer.settled()
  }

  /** Call this from time to time: the clock may have been wrong, and be right again. */
  checkClock(): void {
    this.#opening.writer.checkClock()
    this.review()
  }

  /** Call this after data keys were added: what could not be read before is read again. */
  keysArrived(): void {
    this.replica.keysArrived()
    if (this.hasCoOwners) this.review()
  }

  /** Computes all entries anew, after batches were repaired. */
  mergeAgain(): void {
    this.replica.mergeAgain()
  }

  /** Calls `watcher` for each batch that this copy takes. What it throws is only logged. */
  watch(watcher: (news: VaultNews) => void): Disposable {
    return this.#watchers.add(watcher)
  }

  /** Tells watchers about a batch that the replica has taken. */
  took(batch: Batch, taken: Taken): void {
    this.#watchers.notify(batch, taken)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#opening.transactions.close()
    this.feed.close()
    await this.#opening.writer.close()
    try {
      this.#opening.index.save()
    } finally {
      await this.#parts.store.close()
    }
  }

  /** Resolves when the changes that nobody has awaited are on the disk too. */
  protected async flush(): Promise<void> {
    await this.#opening.writer.close()
    await this.settled()
  }

  /** Lets an owner settle concurrent permits and checkpoints. What fails is done at the next look at the clock. */
  review(): void {
    if (this.#parts.store.isClosed === true) return
    this.#opening.sharing
      .review()
      .then(() => this.#opening.cleaning.renewList())
      .then(
        () => this.#opening.members?.listChanged(),
        () => {},
      )
  }

  /** Callers such as `keys.map(vault.delete)` pass further arguments that are no options. */
  #termsOf(call: string, options: VaultWriteOptions | undefined): WriteTerms {
    if (typeof options === 'object' && options !== null) checkOptions(call, options, writeRules)
    const check = () => {
      options?.lock?.assertHeld()
      for (const guard of this.#guards) guard()
    }
    return { check }
  }
}
