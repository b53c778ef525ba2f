// A vault as programs use it: keys and values that several agents share. Each of them has a copy,
// which it can read and change without a connection.

import { type Clock, hexEncode, isPromise, type Random } from '@myelin/base'
import { is } from '@myelin/base/options'
import type { AgentId } from '@myelin/identity'
import type { Batch, SeenBatch } from './batches/batch.ts'
import { sealedHashOf, splitContent } from './batches/content.ts'
import { type DataKeys, keyMark } from './batches/data-keys.ts'
import { describeChange, type VaultChange } from './changes.ts'
import { Cleaning, type VaultCleaned } from './cleaning.ts'
import {
  type EntryChange,
  type ListedUpdates,
  listedUpdates,
  readableValue,
  updatesOf,
} from './entry-value.ts'
import { checkOptions, unreadable, VaultError } from './errors.ts'
import { KeyIndex } from './keys/key-index.ts'
import { changesRules, keysRules, syncRules, writeRules } from './options.ts'
import type { StoredBatch, VaultMembers, VaultSigner, VaultStore, VaultSynced } from './ports.ts'
import { BatchTree } from './receipts/batch-tree.ts'
import { encodeProof, type VaultProof } from './receipts/proof.ts'
import { signReceipt } from './receipts/receipt.ts'
import { checkReplica, type ReplicaCheck } from './replica/check.ts'
import type { Copy } from './replica/clean-plan.ts'
import { type ConflictReason, countDropped, findConflicts } from './replica/conflicts.ts'
import type { Piece, PlacedChange } from './replica/entries.ts'
import { Lacks, lackMend, lackTexts, type VaultLack } from './replica/lacks.ts'
import { Replica, type Taken } from './replica/replica.ts'
import { Writer, type WriteTerms } from './replica/writer.ts'
import { type ConsentRecord, consentRecords } from './rights/consents.ts'
import { Permissions } from './rights/permissions.ts'
import type { VaultRight, VaultRule } from './rights/permits.ts'
import { Sharing } from './sharing.ts'
import { HybridClock } from './stamp.ts'
import { isEntryKey, type VaultTransaction } from './transaction.ts'
import { Transactions } from './transactions.ts'
import { decodeVersion, encodeVersion } from './version.ts'
import { ChangeFeed, type VaultChangesOptions } from './watch/change-feed.ts'
import type { WatchedVaultChange } from './watch/change-pages.ts'

export interface VaultParts {
  readonly id: Uint8Array
  readonly founder: AgentId
  /** The owner that has shared the vault with this agent, if that is not the founder. */
  readonly inviter?: AgentId | undefined
  readonly store: VaultStore
  readonly keys: DataKeys
  readonly signer: VaultSigner
  readonly clock: Pick<Clock, 'wallMs'> & Partial<Pick<Clock, 'setTimer'>>
  readonly random: Random
  /** Stores the data keys. Called before one is used. */
  keepKeys(keys: DataKeys): void
  /** Gets what is thrown after a batch was taken, for example by a callback of `watch`. */
  watcherFailed?(error: unknown): void
}

export interface VaultKeysOptions {
  /** Only keys that sort behind this one. */
  readonly after?: string | undefined
  readonly limit?: number | undefined
}

export interface VaultWriteOptions {
  /** The changes are stored only if this lock, such as that of a cluster, is still held then. */
  readonly lock?: { assertHeld(): void } | undefined
}

export interface VaultSyncOptions {
  /** Waits until this copy has this `version` of another one. */
  readonly version?: string | undefined
  /** Waits until so many other members have all that this copy had at the call. */
  readonly copies?: number | 'all' | undefined
  readonly signal?: AbortSignal | undefined
}

/** A change that does not show, although no writer has replaced it knowingly. */
export interface VaultConflict extends VaultChange {
  /** `concurrent`: a change has won whose writer had not seen it. `revoked`: its writer's right had ended. */
  readonly reason: ConflictReason
}

/** The properties of a vault that change, at one moment. */
export type VaultStatus = Pick<Vault, 'isReadable' | 'isAwaitingContent' | 'lack' | 'size'>

/** A batch that this copy has taken. */
export interface VaultNews {
  readonly batch: Batch
  readonly taken: Taken
}

export class Vault implements AsyncDisposable {
  /** Hexadecimal. */
  readonly id: string
  /** The copy of this agent, for synchronisation. */
  replica!: Replica
  /** Its changes page by page, for readers in other processes. */
  feed!: ChangeFeed
  lacks!: Lacks
  #parts!: VaultParts
  #permissions!: Permissions
  #writer!: Writer
  #transactions!: Transactions
  readonly #watchers = new Set<(news: VaultNews) => void>()
  readonly #guards = new Set<() => void>()
  #members: VaultMembers | undefined
  #index!: KeyIndex
  #tree!: BatchTree
  #copy!: Copy
  #cleaning!: Cleaning
  #sharing!: Sharing

  constructor(parts: VaultParts) {
    this.id = hexEncode(parts.id)
    this.load(parts)
    this.watch(({ taken }) => {
      // Further permits of the same parcel may settle it.
      if (taken.permits.length > 0 && this.hasCoOwners) queueMicrotask(() => this.review())
    })
    this.watch(({ batch, taken }) => this.#writer.reviewSums(batch, taken))
  }

  /** Begins with what a store has. After a failed write, the same vault goes on with a new opening of its file. */
  protected load(parts: VaultParts): void {
    this.#transactions?.close()
    this.#parts = parts
    this.#permissions = new Permissions(parts.founder)
    const clock = new HybridClock(parts.clock)
    const shared = { ...parts, vault: parts.id, clock, permissions: this.#permissions }
    this.replica = new Replica(shared)
    this.#index = new KeyIndex({ ...parts, replica: this.replica })
    this.#tree = new BatchTree(parts.store)
    this.lacks = new Lacks({ ...parts, replica: this.replica, permissions: this.#permissions })
    this.#writer = new Writer({
      ...shared,
      replica: this.replica,
      written: this.took,
    })
    this.#copy = { replica: this.replica, store: parts.store, permissions: this.#permissions }
    this.#cleaning = new Cleaning({
      ...parts,
      ...this.#copy,
      tree: this.#tree,
      index: this.#index,
      isAtOwner: (batch) => this.#members?.isAtOwner(batch) === true,
    })
    this.#sharing = new Sharing({
      ...parts,
      ...this.#copy,
      writer: this.#writer,
      members: () => this.#members,
    })
    this.#transactions = new Transactions({
      writer: this.#writer,
      changesOf: (key) => this.#changesOf(key),
      lastPosition: () => parts.store.size,
      requireKeys: () => this.#requireKeys(),
      requireRight: (key) => this.#requireRight(key),
    })
    const followed = {
      ...parts,
      replica: this.replica,
      self: parts.signer.agent,
      keysIn: (range: Parameters<KeyIndex['list']>[0]) => this.#index.list(range),
    }
    if (this.feed === undefined) this.feed = new ChangeFeed(followed)
    else this.feed.load(followed)
  }

  get founder(): AgentId {
    return this.#parts.founder
  }

  /** Returns a value as this agent knows it. Undefined if there is none. */
  get<Value = unknown>(key: string): Value | undefined {
    return readableValue(key, this.#transactions.read(key)) as Value | undefined
  }

  /** The changes of which an entry consists, for programs in other processes. */
  entry(key: string): readonly EntryChange[] {
    return this.#transactions.read(key)
  }

  /** The updates of a document, for the library that merges them. */
  updates(key: string): readonly Uint8Array[] {
    return updatesOf(this.#transactions.read(key))
  }

  /** The same as an export has them. */
  listedUpdates(key: string): ListedUpdates {
    return listedUpdates(this.#transactions.read(key))
  }

  /** The keys with a prefix, sorted. For pages, pass a `limit`, and the last key of a page as `after`. */
  keys(prefix = '', options: VaultKeysOptions = {}): readonly string[] {
    checkOptions('vault.keys', options, keysRules)
    const { after, limit } = options
    this.#requireKeys()
    if (limit !== undefined && !(Number.isSafeInteger(limit) && limit >= 0))
      throw new VaultError('VAULT_INPUT', `the limit ${limit} is no whole number from 0 on`)
    if (after !== undefined && typeof after !== 'string')
      throw new VaultError('VAULT_INPUT', '"after" is a key')
    this.lacks.requireList()
    return this.#index.list({ prefix: String(prefix), after, limit })
  }

  /** Stores a value. Resolves when it is on the disk of this agent. Others get it when they can. */
  async set(key: string, value: unknown, options?: VaultWriteOptions): Promise<void> {
    const terms = this.#termsOf('vault.set', options)
    await this.#transactions.single((transaction) => transaction.set(key, value), terms)
  }

  async delete(key: string, options?: VaultWriteOptions): Promise<void> {
    const terms = this.#termsOf('vault.delete', options)
    await this.#transactions.single((transaction) => transaction.delete(key), terms)
  }

  /** Adds to a number. What several agents add at the same time is all counted. */
  async add(key: string, amount = 1, options?: VaultWriteOptions): Promise<void> {
    const terms = this.#termsOf('vault.add', options)
    await this.#transactions.single((transaction) => transaction.add(key, amount), terms)
  }

  /** Adds an update of a document that a library such as Yjs merges. */
  async append(key: string, update: Uint8Array, options?: VaultWriteOptions): Promise<void> {
    const terms = this.#termsOf('vault.append', options)
    await this.#transactions.single((transaction) => transaction.append(key, update), terms)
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
    return await this.#transactions.run(change, this.#termsOf('vault.transaction', options))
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
    if (this.#members === undefined)
      throw new VaultError('VAULT_INPUT', 'this vault has no exchange')
    await this.#writer.flushed()
    return await this.#members.sync({ heads, copies, signal })
  }

  /** Called by the exchange of this copy. */
  syncBy(members: VaultMembers): void {
    this.#members = members
  }

  /** Begins the log of a new vault. */
  async found(permits: Uint8Array): Promise<void> {
    await this.#writer.write(permits)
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
    this.#requireKeys()
    return await this.feed.batchesAfter(after, signal)
  }

  /** The changes in the last `count` batches, the latest first. */
  latestChanges(count: number): readonly VaultChange[] {
    const from = Math.max(1, this.size - count + 1)
    return this.#describeAll(this.replica.entries.changesIn(from, this.size)).toReversed()
  }

  /** Everything that happened to an entry, as far as it was not cleaned up; the oldest first. */
  history(key: string): readonly VaultChange[] {
    this.#requireKeys()
    return isEntryKey(key) ? this.#describeAll(this.replica.entries.history(key)) : []
  }

  /**
   * Proves the newest change of an entry to anyone, without the vault: who has written it, and that
   * this agent has it. Nothing else is shown. Check the proof with `verifyProof`.
   */
  async prove(key: string): Promise<VaultProof> {
    const changes = this.#changesOf(key).toSorted((a, b) => b.cell.stamp - a.cell.stamp)
    // If the entry has a value beside its updates, that is what `get` gives.
    const newest = changes.find(({ kind }) => kind === 'set' || kind === 'add') ?? changes[0]
    if (newest === undefined) throw new VaultError('VAULT_INPUT', `there is no entry "${key}"`)
    const { store, signer, id, clock } = this.#parts
    const { place, at } = newest.cell
    const { head, signature, content } = store.batch(place) as StoredBatch
    const { bytes: change, salt } = this.replica.entries.pieceOf(newest.cell) as Piece
    const { size, root } = this.#tree.head()
    const claims = { keeper: signer.publicKey, vault: id, size, atMs: clock.wallMs() }
    const inclusion = { index: place - 1, root, path: this.#tree.prove(place, size) }
    // The receipt says that this copy has the batches.
    await store.settled()
    const receipt = await signReceipt(claims, inclusion, (bytes) => signer.sign(bytes))
    const [{ index }, sealedHash] = [splitContent(content), sealedHashOf(content)]
    return encodeProof({ head, signature, index, sealedHash, at, change, salt, receipt })
  }

  /**
   * Finds what was changed in the file of this copy from outside. The entries are corrected at once;
   * for damaged batches see `Exchange.repair`.
   */
  async check(signal?: AbortSignal): Promise<ReplicaCheck> {
    const parts = { replica: this.replica, store: this.#parts.store, tree: this.#tree }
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
    return await this.#cleaning.clean(olderThanMs).finally(() => this.#members?.listChanged())
  }

  /**
   * The changes below a prefix that have lost against a concurrent one, or that a change of rights has
   * dropped; the oldest first. The first kind is listed until a writer that has it sets or deletes the entry.
   */
  conflicts(prefix = ''): readonly VaultConflict[] {
    this.#requireKeys()
    if (typeof prefix !== 'string') throw new VaultError('VAULT_INPUT', 'a prefix is a string')
    return findConflicts(this.#copy)
      .filter(({ change }) => change.key.startsWith(prefix))
      .map(({ change, reason }) =>
        Object.assign(describeChange(change, this.#parts.store), { reason }),
      )
  }

  /** How many changes of each agent `conflicts` lists as revoked. */
  dropped(): ReadonlyMap<AgentId, number> {
    return countDropped(this.#copy)
  }

  /** The agents that can change the members. At first, that is the founder. */
  owners(): readonly AgentId[] {
    return this.#permissions.owners()
  }

  /** Whether an agent other than the founder is an owner, or was one. */
  get hasCoOwners(): boolean {
    return this.#permissions.hasCoOwners
  }

  /** The agent from which a joined copy gets its first content. */
  get inviter(): AgentId {
    return this.#parts.inviter ?? this.founder
  }

  /** What other agents may do. The founder may do everything. */
  members(): ReadonlyMap<AgentId, readonly VaultRule[]> {
    return this.#permissions.members(this.#parts.clock.wallMs())
  }

  /** What the founder has ever permitted, and what has become of it. */
  consents(): readonly ConsentRecord[] {
    const { id: vault, founder } = this
    const valid = new Set(this.#permissions.valid().map(({ name }) => name))
    return consentRecords(
      this.replica.permits().filter(({ name }) => valid.has(name)),
      {
        vault,
        founder,
        nowMs: this.#parts.clock.wallMs(),
      },
    )
  }

  /** Whether an agent has rights, or has some that expired: it could still backdate a change. */
  hasPermit(agent: AgentId): boolean {
    if (agent === this.founder && this.hasCoOwners && this.#permissions.isOwner(agent)) return true
    return (this.#permissions.of(agent).at(-1)?.rules.length ?? 0) > 0
  }

  may(agent: AgentId, right: VaultRight, key?: string): boolean {
    return this.#permissions.may(agent, right, this.#parts.clock.wallMs(), key)
  }

  /** Whether an agent without a copy may get an entry for a purpose. */
  mayAsk(agent: AgentId, question: { readonly key: string; readonly purpose: string | undefined }) {
    return (
      this.#permissions.isOwner(agent) ||
      this.#permissions.mayAsk(agent, question, this.#parts.clock.wallMs())
    )
  }

  /**
   * Says what an agent may do from now on; nothing, without rules. Only an owner can do this. Before it
   * narrows or ends a right to write, it gets the agent's work from the reachable members, and that stays.
   * All else that the agent writes without permission is dropped by everyone who has heard of this.
   */
  async permit(agent: AgentId, rules: readonly VaultRule[]): Promise<void> {
    await this.#sharing.permit(agent, rules)
  }

  /** Makes a reachable reader an owner in place of this agent, which can go on reading and writing. */
  async handOver(agent: AgentId): Promise<void> {
    await this.#sharing.handOver(agent)
  }

  /**
   * Lets the changes of an agent count that a change of rights has dropped, as far as this copy and the
   * reachable members have them. Only an owner can do this. Resolves with their number.
   */
  async recover(agent: AgentId): Promise<number> {
    const { count, hasAdopted } = await this.#sharing.recover(agent)
    await this.#sharing.review()
    // The state that an accepted checkpoint names may be lost with its signer.
    await this.#cleaning.renewList({ mayLack: hasAdopted })
    this.#members?.listChanged()
    return count
  }

  /** Whether a permit names this data key. */
  isNamedKey(epoch: number, key: Uint8Array, options?: { readonly mayBeVoid: boolean }): boolean {
    return this.#permissions.namesKey(keyMark(epoch, key), options)
  }

  /**
   * Call this with what others have. If they have more of this agent's log than it has itself, it was
   * restored from a backup, and continues in a new log, so that it signs no number twice. Returns
   * whether that was so.
   */
  noticeHeads(heads: readonly SeenBatch[]): boolean {
    const isOlder = heads.some((head) => this.#writer.mayLack(head) && this.replica.lacks(head))
    if (isOlder) this.#writer.renew()
    return isOlder
  }

  /** Resolves when all batches so far are on the disk, and what they withdraw is written again. */
  settled(): Promise<void> {
    return this.#writer.settled()
  }

  /** Call this from time to time: the clock may have been wrong, and be right again. */
  checkClock(): void {
    this.#writer.checkClock()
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
    this.#watchers.add(watcher)
    return { [Symbol.dispose]: () => void this.#watchers.delete(watcher) }
  }

  /** Tells watchers about a batch that the replica has taken. */
  readonly took = (batch: Batch, taken: Taken): void => {
    const failed = (error: unknown) => this.#parts.watcherFailed?.(error)
    for (const watcher of this.#watchers)
      try {
        const result: unknown = watcher({ batch, taken })
        if (isPromise(result)) result.catch(failed)
      } catch (error) {
        failed(error)
      }
    try {
      this.#index.took(batch, taken)
      this.#tree.keepUp()
    } catch (error) {
      // The batch is taken all the same, and both catch up when they are needed.
      failed(error)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#transactions.close()
    this.feed.close()
    await this.#writer.close()
    try {
      this.#index.save()
    } finally {
      await this.#parts.store.close()
    }
  }

  /** Resolves when the changes that nobody has awaited are on the disk too. */
  protected async flush(): Promise<void> {
    await this.#writer.close()
    await this.settled()
  }

  /** Lets an owner settle concurrent permits and checkpoints. What fails is done at the next look at the clock. */
  review(): void {
    if (this.#parts.store.isClosed === true) return
    this.#sharing
      .review()
      .then(() => this.#cleaning.renewList())
      .then(
        () => this.#members?.listChanged(),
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

  #changesOf(key: string): readonly PlacedChange[] {
    this.#requireKeys()
    if (!isEntryKey(key)) return []
    this.lacks.requireEntry(key)
    return this.replica.entries.wholeChangesOf(key)
  }

  #describeAll(changes: readonly PlacedChange[]): readonly VaultChange[] {
    const counting = changes.filter((change) => this.replica.counts(change))
    return counting.map((change) => describeChange(change, this.#parts.store))
  }

  #requireKeys(): void {
    const { isClosed, failure } = this.#parts.store
    if (isClosed === true)
      throw new VaultError(
        'VAULT_STORE',
        failure?.message ?? 'this vault is closed, with its agent or by "forget"',
      )
    if (this.#parts.keys.isEmpty) throw unreadable()
  }

  #requireRight(key: string): void {
    if (this.may(this.#parts.signer.agent, 'write', key)) return
    const message = this.isAwaitingContent
      ? `cannot change "${key}": this copy of the vault ${lackTexts.content}, with the permissions; ${lackMend}`
      : `this agent may not change "${key}"; ${this.hasCoOwners ? 'an owner' : 'the founder'} of the vault can permit it`
    throw new VaultError('VAULT_FORBIDDEN', message)
  }
}
