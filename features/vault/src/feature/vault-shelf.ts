// The copies of an agent and the offers of its peers. Only the owner turns an offer into a copy, and
// a copy that holds a name keeps it. Changes run one after the other, so that two calls cannot both
// find a name free.

import { describeError, hexDecode, hexEncode, Mutex } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { vaultIdBytes } from '../batches/batch.ts'
import { DataKeys, dataKeyBytes } from '../batches/data-keys.ts'
import { encodePermits } from '../rights/permits.ts'
import { isVaultName, type VaultInvitation } from '../sync/invitation.ts'
import { vaultOfParcel } from '../sync/parcel.ts'
import type { Vault } from '../vault.ts'
import { soleOwnerText } from './names.ts'
import type { VaultCopy, VaultCopyParts } from './vault-copy.ts'
import {
  ambiguousVault,
  holdersOf,
  invalidName,
  isVaultId,
  type NamedVault,
  onlyOne,
  ownVault,
  unavailableVault,
  unknownVault,
  type VaultFailure,
  vaultFault,
} from './vault-names.ts'
import { type Offer, VaultOffers } from './vault-offers.ts'
import type { VaultPeers } from './vault-peers.ts'
import type { VaultCopies, VaultPlace } from './vault-place.ts'

export interface VaultShelfParts extends VaultCopyParts {
  readonly place: VaultPlace
  readonly peers: VaultPeers
}

/** What a call has found. */
export interface Found {
  readonly copy: VaultCopy
  /** Whether it was an offer until now, so that the copy is empty. */
  readonly isJoined: boolean
}

export class VaultShelf {
  readonly #parts: VaultShelfParts
  readonly #folder: VaultCopies
  readonly #offers: VaultOffers
  readonly #mutex = new Mutex()
  #isClosed = false

  constructor(parts: VaultShelfParts) {
    this.#parts = parts
    this.#offers = new VaultOffers({ ...parts, store: parts.home.store })
    this.#folder = parts.place.copies(parts)
  }

  /** By id. */
  get copies(): ReadonlyMap<string, VaultCopy> {
    return this.#folder.copies
  }

  get failures(): readonly VaultFailure[] {
    return [...this.#folder.failures.values()]
  }

  /** Reads what is stored. */
  load(): Promise<void> {
    return this.#afresh(async () => {})
  }

  offers(): Promise<readonly Offer[]> {
    return this.#exclusively(async () => this.#offers.all())
  }

  /** The copy with an id, or the only one that holds a name. Undefined in any doubt. */
  known(written: string): VaultCopy | undefined {
    try {
      return this.#find(written)
    } catch {
      return undefined
    }
  }

  addressedBy(parcel: Uint8Array): VaultCopy | undefined {
    return this.copies.get(hexEncode(vaultOfParcel(parcel)))
  }

  async get(written: string): Promise<VaultCopy> {
    return this.known(written) ?? (await this.#afresh(async () => this.#require(written)))
  }

  async open(written: string): Promise<Found> {
    const known = this.known(written)
    if (known !== undefined) return { copy: known, isJoined: false }
    return await this.#afresh(async () => {
      const copy = this.#find(written)
      if (copy !== undefined) return { copy, isJoined: false }
      const offer = isVaultId(written) ? onlyOne(written, this.#offered(written)) : undefined
      if (offer !== undefined) return { copy: await this.#accept(offer), isJoined: true }
      this.#requireAvailable(written)
      return { copy: await this.#create(written), isJoined: false }
    })
  }

  create(name: string): Promise<VaultCopy> {
    return this.#afresh(async () => {
      if (this.#find(name) !== undefined)
        throw vaultFault(`there is a vault "${name}" already; choose another name`)
      this.#requireAvailable(name)
      return await this.#create(name)
    })
  }

  /** Resolves with undefined if nothing that fits has been offered yet. */
  join(written: string, from: AgentId | undefined): Promise<Found | undefined> {
    return this.#afresh(async () => {
      const offers = this.#offered(written, from)
      const isExact = isVaultId(written) || from !== undefined
      const holder = isExact ? undefined : this.#find(written)
      // It would be wrong to report the owner's vault as joined, and to replace it.
      if (holder?.founder === this.#parts.agent.id && offers.length > 0)
        throw ambiguousVault(written, [holder, ...offers])
      // The offer that was meant may be on its way, and this vault would never get its entries.
      if (holder?.founder === this.#parts.agent.id && holder.vault.members().size === 0)
        throw ownVault(written)
      if (holder !== undefined) return { copy: holder, isJoined: false }
      if (!isExact) this.#requireAvailable(written)
      const copies = matching(this.copies.values(), written, from)
      const copy = onlyOne(written, copies)
      if (copy !== undefined && !isExact) onlyOne(written, [copy, ...offers])
      if (copy !== undefined) {
        if (this.#isFree(copy.name)) await this.#folder.giveName(copy)
        return { copy, isJoined: false }
      }
      const failure = this.#folder.failures.get(written)
      if (failure !== undefined) throw unavailableVault(written, failure)
      const offer = onlyOne(written, offers)
      return offer && { copy: await this.#accept(offer), isJoined: true }
    })
  }

  decline(written: string, from: AgentId | undefined): Promise<Offer> {
    return this.#afresh(async () => {
      const offer = onlyOne(written, this.#offered(written, from))
      if (offer === undefined)
        throw vaultFault(`there is no offer "${written}"; list them with: myelin vault list`)
      await this.#offers.remove(offer)
      return offer
    })
  }

  /** Deletes a copy, a file that cannot be opened, or else an offer. */
  forget(written: string): Promise<void> {
    return this.#afresh(async () => {
      const id = this.#folder.failures.get(written)?.id ?? this.#find(written)?.id
      if (id !== undefined) return await this.#folder.remove(id)
      const offer = onlyOne(written, this.#offered(written))
      if (offer === undefined) this.#require(written)
      else await this.#offers.remove(offer)
    })
  }

  /** Takes an invitation of a peer. Resolves with why it was refused, or when it is on the disk. */
  invited(
    founder: AgentId,
    { vault, name, keys, founder: foundedBy }: VaultInvitation,
  ): Promise<string | undefined> {
    return this.#exclusively(async () => {
      const id = hexEncode(vault)
      const copy = this.copies.get(id)
      if (copy !== undefined) {
        if (copy.founder !== (foundedBy ?? founder)) return 'invitation_not_of_founder'
        // With several owners, a key counts by the permit that names it, and comes with that.
        if (founder === copy.founder && !copy.vault.hasCoOwners) copy.exchange.takeKeys(keys)
        await copy.store.settled()
        return undefined
      }
      if (!this.#parts.peers.mayOffer(founder)) return 'invitation_of_stranger'
      // A peer can name any founder, so keys of its own would count for that founder's vault.
      const given = foundedBy === undefined ? keys : []
      const copied = given.map(([epoch, key]) => [epoch, Uint8Array.from(key)] as const)
      const offer = { id, name, founder, foundedBy, keys: new DataKeys(copied) }
      if (!(await this.#offers.makeRoom(offer))) return 'too_many_offers'
      await this.#offers.keep(offer)
      this.#parts.logger.log('info', 'vault-offered', { from: founder, name, vault: id })
      return undefined
    })
  }

  /** Call this when the trust in a peer may have ended. */
  review(): void {
    // They are chosen at once, because the peer may be trusted again before their turn comes.
    const outdated = this.#offers.outdated()
    if (outdated.length === 0) return
    this.#exclusively(() => this.#drop(outdated)).catch((error) =>
      this.#parts.logger.log('warn', 'vault-offer-not-removed', { reason: describeError(error) }),
    )
  }

  close(): Promise<void> {
    return this.#exclusively(async () => {
      this.#isClosed = true
      await this.#folder.close()
    })
  }

  #exclusively<Value>(change: () => Promise<Value>): Promise<Value> {
    return this.#mutex.run(() => {
      if (this.#isClosed) throw vaultFault('the agent is closed')
      return change()
    })
  }

  /** Other processes may have added to the home, or given up a file. */
  #afresh<Value>(change: () => Promise<Value>): Promise<Value> {
    return this.#exclusively(async () => {
      await this.#offers.refresh()
      await this.#folder.refresh()
      const joined = this.#offers.all().filter(({ id }) => this.copies.has(id))
      await this.#drop([...joined, ...this.#offers.outdated()])
      return await change()
    })
  }

  async #drop(offers: readonly Offer[]): Promise<void> {
    for (const offer of offers) await this.#offers.remove(offer)
  }

  /** Throws `NODE_VAULT` if the name can mean several vaults, or one that cannot be opened. */
  #find(written: string): VaultCopy | undefined {
    const byId = this.copies.get(written)
    if (byId !== undefined) return byId
    const self = this.#parts.agent.id
    const holder = onlyOne(written, holdersOf(written, this.copies.values(), self))
    const failure = this.failures.find(({ id, name }) => written === id || written === name)
    if (failure !== undefined && holder?.founder !== self) throw unavailableVault(written, failure)
    return holder
  }

  #require(written: string): VaultCopy {
    const copy = this.#find(written)
    if (copy !== undefined) return copy
    this.#requireAvailable(written)
    const others = [...matching(this.copies.values(), written), ...this.#offered(written)]
    throw unknownVault(written, others)
  }

  #requireAvailable(name: string): void {
    const failure = this.#failureOf(name)
    if (failure !== undefined) throw unavailableVault(name, failure)
  }

  /** A file that cannot be opened, and holds the name or may hold it. */
  #failureOf(name: string): VaultFailure | undefined {
    return this.failures.find((failure) => (failure.name ?? name) === name)
  }

  #isFree(name: string): boolean {
    const holders = holdersOf(name, this.copies.values(), this.#parts.agent.id)
    return holders.length === 0 && this.#failureOf(name) === undefined
  }

  #offered(written: string, from?: AgentId): readonly Offer[] {
    return matching(this.#offers.all(), written, from)
  }

  async #create(name: string): Promise<VaultCopy> {
    if (!isVaultName(name)) throw invalidName(name)
    using _lock = this.#folder.lock()
    await this.#folder.refresh()
    if (this.#find(name) !== undefined)
      throw vaultFault(`another process has just created the vault "${name}"; try again`)
    this.#requireAvailable(name)
    const { agent, random, logger } = this.#parts
    const keys = new DataKeys([[1, random.fill(new Uint8Array(dataKeyBytes))]])
    const id = random.fill(new Uint8Array(vaultIdBytes))
    const copy = await this.#folder.add({ id, name, founder: agent.id, keys }, true)
    // The log of a vault begins with an entry that says nothing, because receipts need two.
    await copy.vault.found(encodePermits([]))
    logger.log('info', 'vault-created', { vault: copy.id, name, note: soleOwnerText })
    for (const { id: vault, founder: from } of this.#offered(name))
      logger.log('warn', 'vault-offer-not-joined', { vault, name, from })
    return copy
  }

  async #accept(offer: Offer): Promise<VaultCopy> {
    const { id, name, founder, foundedBy, keys } = offer
    const origin = foundedBy === undefined ? { founder } : { founder: foundedBy, inviter: founder }
    const failure = this.#folder.failures.get(id)
    if (failure !== undefined) throw unavailableVault(id, failure)
    const file = { id: hexDecode(id) as Uint8Array, name, ...origin, keys } as const
    const copy = await this.#folder.add(file, this.#isFree(name))
    await this.#drop(this.#offered(id))
    return copy
  }
}

/** Unless the founder is named, an id is never taken for a name: a peer may use one as a name. */
function matching<One extends NamedVault & { readonly vault?: Vault }>(
  vaults: Iterable<One>,
  written: string,
  from?: AgentId,
): readonly One[] {
  const mayBeName = from !== undefined || !isVaultId(written)
  return [...vaults].filter(
    ({ id, name, founder, vault }) =>
      (from === undefined || isFrom(from, founder, vault)) &&
      (id === written || (mayBeName && name === written)),
  )
}

/** Another owner can name any founder, so that counts only when the copy has the founder's permit for it. */
function isFrom(agent: AgentId, founder: AgentId, vault: Vault | undefined): boolean {
  if (vault === undefined || agent === vault.inviter) return agent === (vault?.inviter ?? founder)
  return !vault.isAwaitingContent && (agent === founder || vault.may(agent, 'own'))
}
