// The vaults of an agent. Their files are opened when there is one, or when one is first used.
// Here are the operations of their owner; vault-messages.ts handles what peers send.

import { describeError, hexEncode, type Timer } from '@myelin/base'
import { wipe } from '@myelin/crypto'
import type { FeatureDuties, FeatureHost, HealthLine, RemainingParts } from '@myelin/feature'
import { NodeError } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { checkOptions } from '../errors.ts'
import { checkRules, declineRules, joinRules } from '../options.ts'
import type { ProvenEntry } from '../receipts/proof.ts'
import { verifyProof } from '../receipts/proof.ts'
import type { VaultLack } from '../replica/lacks.ts'
import { requireAgentId } from '../rights/rules.ts'
import { isVaultName } from '../sync/invitation.ts'
import { decodeAnswer, encodeQuestion, withTotal } from '../sync/question.ts'
import type { VaultSuspect } from '../sync/suspects.ts'
import type { Vault } from '../vault.ts'
import { historyMs } from './limits.ts'
import { offersPrefix, questionType } from './names.ts'
import { VaultFiles } from './vault-file.ts'
import { copyLines, failureLine } from './vault-health.ts'
import { VaultMessages } from './vault-messages.ts'
import { invalidName, isVaultId, type VaultFailure, vaultFault } from './vault-names.ts'
import { VaultPeers } from './vault-peers.ts'
import type { VaultPlace } from './vault-place.ts'
import { removeFromVaults } from './vault-removal.ts'
import { type Found, VaultShelf } from './vault-shelf.ts'

/** A vault that another agent has shared with this one. */
export interface VaultOffer {
  readonly name: string
  readonly id: string
  readonly from: AgentId
}

/** A vault of which this agent has a copy. */
export interface ListedVault {
  readonly name: string
  readonly vault: Vault
  /** False if the name means another vault, or several, so that only the id opens this one. */
  readonly holdsName: boolean
}

export interface JoinVaultOptions {
  /** The founder. Offers of other agents do not count. */
  readonly from?: AgentId | undefined
  readonly signal?: AbortSignal | undefined
}

export interface VaultCheck {
  readonly batches: number
  /** Batches that were changed or missing. */
  readonly damaged: number
  /** Whether the copy was as this agent had written it. */
  readonly isWhole: boolean
  readonly isRepaired: boolean
  /** Set if some entries do not show, because no connected member has given their key. */
  readonly lacksKey?: true
  /** What the copy knows that it lacks. */
  readonly lack?: VaultLack
  /** Agents that have sent or signed something wrong. */
  readonly suspects: readonly VaultSuspect[]
}

const dayMs = 86_400_000

export class Vaults implements FeatureDuties {
  readonly #parts: FeatureHost
  readonly #place: VaultPlace
  readonly #peers: VaultPeers
  readonly #offered = new Set<() => void>()
  readonly #watching = new DisposableStack()
  #resuming: Promise<unknown> | undefined
  #loading: Promise<VaultShelf> | undefined
  #shelf: VaultShelf | undefined
  #homeKey: Uint8Array | undefined
  #cleaning: Timer | undefined
  #isClosed = false

  constructor(parts: FeatureHost, place: VaultPlace) {
    this.#parts = parts
    this.#place = place
    const { fabric: agent, guard, home, handle } = parts
    this.#peers = new VaultPeers(parts, home.trust)
    new VaultMessages({
      logger: parts.logger,
      peers: this.#peers,
      load: () => this.#load(),
      loadIfAny: () => this.#loadIfAny(),
      offered: () => this.#wakeJoiners(),
    }).listen(handle)
    // A member that cannot call this agent has only the session for its changes.
    this.#watching.use(agent.listenTo((peer) => this.#sharesWith(peer)))
    this.#watching.use(guard.watch(() => this.#shelf?.review()))
    this.#watching.use(
      agent.watchPeers((event) => {
        if (event.kind === 'connected') this.#met(event.peer.agent)
      }),
    )
  }

  /** Opens the vaults of the home at the start, so that they are kept equal with those of others. */
  async resume(): Promise<void> {
    // Those that connect from here on are met when they do.
    const connected = this.#parts.fabric.peers()
    this.#resuming = this.#loadIfAny().catch((error) => {
      this.#parts.logger.log('error', 'vaults-unavailable', { reason: describeError(error) })
    })
    await this.#resuming
    for (const { agent } of connected) this.#met(agent)
  }

  /**
   * Opens a vault of which this agent has a copy, by name or id, or creates one. An offer is joined
   * only by its id: any peer can offer a vault with any name.
   */
  async open(name: string): Promise<Vault> {
    return await this.#filled(await (await this.#load()).open(name))
  }

  /** Returns a vault that this agent has created or joined. Throws `NODE_VAULT`. */
  async get(name: string): Promise<Vault> {
    return (await (await this.#load()).get(name)).vault
  }

  async create(name: string): Promise<Vault> {
    return (await (await this.#load()).create(name)).vault
  }

  /**
   * Accepts a vault that was shared with this agent, by name or id. Waits for the offer if it is not
   * here yet. Throws `NODE_VAULT` if several fit. If another vault has the name, it keeps it.
   * If the content does not come in time, the copy has `isAwaitingContent`, and reads throw.
   */
  async join(name: string, options: JoinVaultOptions = {}): Promise<Vault> {
    checkOptions('vault.join', options, joinRules)
    return await this.joinOffered(name, options, options.signal)
  }

  /** `signal` ends only the wait for an offer, and that of the options the wait for the content. */
  async joinOffered(name: string, options: JoinVaultOptions, signal?: AbortSignal): Promise<Vault> {
    const { from } = options
    if (from !== undefined) requireAgentId(from)
    const shelf = await this.#load()
    for (;;) {
      // The wait begins before the search, or an offer in between would be missed.
      const { promise: changed, resolve } = Promise.withResolvers<void>()
      const wake = () => resolve()
      this.#offered.add(wake)
      signal?.addEventListener('abort', wake)
      try {
        const found = await shelf.join(name, from)
        const isJoined = found?.isJoined || found?.copy.vault.isAwaitingContent === true
        if (found !== undefined) return await this.#filled({ ...found, isJoined }, options.signal)
        if (!isVaultId(name) && !isVaultName(name)) throw invalidName(name)
        if (signal?.aborted !== true) await changed
        signal?.throwIfAborted()
      } finally {
        this.#offered.delete(wake)
        signal?.removeEventListener('abort', wake)
      }
    }
  }

  /** Deletes an offer, by name or id, and never a copy. Its founder is not told. */
  async decline(name: string, options: Pick<JoinVaultOptions, 'from'> = {}): Promise<VaultOffer> {
    checkOptions('vault.decline', options, declineRules)
    const { from } = options
    if (from !== undefined) requireAgentId(from)
    const offer = await (await this.#load()).decline(name, from)
    return { id: offer.id, name: offer.name, from: offer.founder }
  }

  async list(): Promise<readonly ListedVault[]> {
    const shelf = await this.#current()
    return [...(shelf?.copies.values() ?? [])].map((copy) => {
      return { name: copy.name, vault: copy.vault, holdsName: shelf?.known(copy.name) === copy }
    })
  }

  async offers(): Promise<readonly VaultOffer[]> {
    const offers = (await (await this.#loadIfAny())?.offers()) ?? []
    return offers.map(({ id, name, founder }) => ({ id, name, from: founder }))
  }

  /** Vaults whose files are damaged, or open in another process. */
  async unavailable(): Promise<readonly VaultFailure[]> {
    return (await this.#loadIfAny())?.failures ?? []
  }

  /**
   * Gets one entry of a vault of which this agent has no copy, from an agent that has one and permits
   * it. Resolves with undefined if there is none, or this agent may not know it.
   */
  async ask(
    to: AgentId,
    { vault, key, purpose }: { vault: string; key: string; purpose?: string | undefined },
  ): Promise<ProvenEntry | undefined> {
    const question = encodeQuestion({ vault, key, purpose })
    const { from, payload } = await this.#parts.fabric.request(to, questionType, question)
    const answer = decodeAnswer(payload as Uint8Array)
    if (answer === undefined) return undefined
    const verified = verifyProof(answer)
    const isAsked = (entry: ProvenEntry) =>
      entry.key === key &&
      entry.keptBy === from &&
      (!isVaultId(vault) || hexEncode(entry.vault) === vault)
    if (verified.ok && isAsked(verified.value)) return withTotal(verified.value, answer)
    const fault = verified.ok ? 'it is about another entry' : verified.fault
    throw new NodeError('NODE_VAULT', `the answer of ${to} is not valid: ${fault}`)
  }

  /**
   * Looks whether the copy of this agent was changed from outside, and repairs it with what connected
   * members have.
   */
  async check(name: string, options: { readonly signal?: AbortSignal } = {}): Promise<VaultCheck> {
    checkOptions('vault.check', options, checkRules)
    const { signal } = options
    const copy = await (await this.#load()).get(name)
    const { vault, exchange, store } = copy
    if (vault.lack !== undefined) await copy.meetConnected()
    exchange.askByMail()
    const { batches, damaged, areEntriesWhole } = await vault.check(signal)
    const left = damaged.length === 0 ? [] : await exchange.repair(damaged)
    await store.settled()
    copy.damaged = left.length
    const isWhole = damaged.length === 0 && areEntriesWhole
    const isRepaired = !isWhole && left.length === 0
    const found = { batches, damaged: damaged.length, isWhole, isRepaired }
    const suspects = exchange.suspects()
    const { lack } = vault
    return { ...found, suspects, ...(lack && { lack }), ...(lack === 'key' && { lacksKey: true }) }
  }

  /** Deletes the copy of this agent. Others keep theirs. */
  async forget(name: string): Promise<void> {
    await (await this.#load()).forget(name)
  }

  /** Lets a restored copy give its members changes again. Resolves with whether it held back. */
  async release(name: string): Promise<boolean> {
    const { progress } = await (await this.#load()).get(name)
    const { isHeld } = progress
    await progress.resume()
    return isHeld
  }

  async health(): Promise<readonly HealthLine[]> {
    const shelf = await this.#current()
    const nowMs = this.#parts.clock.wallMs()
    const lines = [...(shelf?.copies.values() ?? [])].map((copy) => copyLines(copy, nowMs))
    return [...(shelf?.failures ?? []).map(failureLine), ...(await Promise.all(lines)).flat()]
  }

  async forgetPeer(
    peer: AgentId,
    { mayEnd }: { readonly mayEnd: boolean },
  ): Promise<RemainingParts> {
    return await removeFromVaults(await this.#current(), {
      peer,
      self: this.#parts.fabric.id,
      mayEnd,
    })
  }

  /** Gives connected members the last changes. Throws if another process has a vault open. */
  async end(): Promise<void> {
    const shelf = await this.#current()
    for (const { id } of shelf?.failures ?? []) await shelf?.forget(id)
    await Promise.all([...(shelf?.copies.values() ?? [])].map((copy) => copy.meetConnected()))
  }

  async close(): Promise<void> {
    if (this.#watching.disposed) return
    this.#watching.dispose()
    // The offers of a peer that was removed during this run have to go in this run.
    await this.#resuming
    const copies = [...(this.#shelf?.copies.values() ?? [])]
    await Promise.all(copies.map((copy) => copy.handOver()))
    this.#isClosed = true
    await this.#loading?.catch(() => {})
    this.#cleaning?.cancel()
    const closed = this.#shelf?.close()
    // Those that wait for an offer search again, and find the shelf closed.
    this.#wakeJoiners()
    await closed
    if (this.#homeKey !== undefined) wipe(this.#homeKey)
  }

  /** With what other processes have created or given up in the meantime. */
  async #current(): Promise<VaultShelf | undefined> {
    const shelf = await this.#loadIfAny()
    await shelf?.load()
    return shelf
  }

  /** Creates nothing in a home without vaults and offers. */
  async #loadIfAny(): Promise<VaultShelf | undefined> {
    const hasAny =
      this.#loading !== undefined ||
      this.#place.hasAny() ||
      (await this.#parts.home.store.list(offersPrefix)).length > 0
    return hasAny ? await this.#load() : undefined
  }

  #load(): Promise<VaultShelf> {
    this.#loading ??= this.#open().catch((error) => {
      // The next call tries again.
      this.#loading = undefined
      throw error
    })
    return this.#loading
  }

  async #open(): Promise<VaultShelf> {
    if (this.#isClosed) throw vaultFault('the agent is closed')
    const { fabric, random } = this.#parts
    this.#homeKey ??= await this.#place.openKey()
    const files = new VaultFiles(this.#homeKey, random)
    // After a failure, the shelf keeps the files that it has opened.
    this.#shelf ??= new VaultShelf({
      ...this.#parts,
      agent: fabric,
      files,
      place: this.#place,
      peers: this.#peers,
    })
    await this.#shelf.load()
    this.#cleanLater(this.#shelf)
    return this.#shelf
  }

  /** Vaults would grow for ever otherwise. */
  #cleanLater(shelf: VaultShelf): void {
    this.#cleaning = this.#parts.clock.setTimer(dayMs, async () => {
      for (const { vault } of [...shelf.copies.values()])
        await vault.clean(historyMs).catch((error) => {
          const fields = { vault: vault.id, reason: describeError(error) }
          this.#parts.logger.log('warn', 'vault-not-cleaned', fields)
        })
      if (!this.#isClosed) this.#cleanLater(shelf)
    })
  }

  /** If the founder is away, or too slow for `signal`, the content comes later. */
  async #filled({ copy, isJoined }: Found, signal?: AbortSignal): Promise<Vault> {
    if (isJoined) await copy.fill(signal)
    return copy.vault
  }

  #wakeJoiners(): void {
    for (const wake of this.#offered) wake()
  }

  #sharesWith(peer: AgentId): boolean {
    const copies = this.#shelf?.copies.values()
    return copies?.some(({ exchange }) => exchange.members().includes(peer)) === true
  }

  #met(peer: AgentId): void {
    // One of the two begins. The answer tells it what both lack.
    if (peer < this.#parts.fabric.id) return
    this.#loading
      ?.then(({ copies }) => Promise.all([...copies.values()].map((copy) => copy.meet(peer))))
      // The call that began to load has reported the failure.
      .catch(() => {})
  }
}
