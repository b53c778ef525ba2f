// Vaults that peers have shared and the owner has not joined. They are kept apart from the copies,
// each under its founder and its id, because a peer can choose any id and any name.

import {
  base64urlDecode,
  base64urlEncode,
  describeError,
  emptyBytes,
  hexDecode,
  hexEncode,
  type Logger,
  type Store,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { DataKeys } from '../batches/data-keys.ts'
import { isVaultName } from '../sync/invitation.ts'
import { offerKeysMax, offersMax, offersOfPeerMax } from './limits.ts'
import { offersPrefix } from './names.ts'
import type { VaultFiles } from './vault-file.ts'
import type { NamedVault } from './vault-names.ts'
import type { VaultPeers } from './vault-peers.ts'

/** Its `founder` is the peer that has sent it. */
export interface Offer extends NamedVault {
  /** The founder by the word of that peer, if this is another owner. */
  readonly foundedBy?: AgentId | undefined
  readonly keys: DataKeys
}

interface KeptOffer extends Offer {
  /** Whether its founder was in the stored trust list, so that the offer ends with that entry. */
  readonly wasListed: boolean
}

export interface VaultOffersParts {
  readonly store: Store
  readonly files: VaultFiles
  readonly peers: VaultPeers
  readonly logger: Logger
}

/** The second is only for offers with `foundedBy`. */
const formatVersions = [1, 2]

/** Call the methods that return a promise one after the other. */
export class VaultOffers {
  readonly #parts: VaultOffersParts
  /** By their keys in the store. */
  readonly #offers = new Map<string, KeptOffer>()
  readonly #damaged = new Set<string>()

  constructor(parts: VaultOffersParts) {
    this.#parts = parts
  }

  all(): readonly Offer[] {
    return [...this.#offers.values()]
  }

  /** Offers of peers that have been removed since. */
  outdated(): readonly Offer[] {
    const { peers } = this.#parts
    return [...this.#offers.values()].filter(
      ({ founder, wasListed }) =>
        peers.isRemoved(founder) || (wasListed && !peers.isListed(founder)),
    )
  }

  /** Reads what this or another process has stored. A damaged offer stays where it is. */
  async refresh(): Promise<void> {
    const { store, logger } = this.#parts
    const stored = new Set(await store.list(offersPrefix))
    for (const key of this.#offers.keys()) if (!stored.has(key)) this.#offers.delete(key)
    for (const key of stored) {
      if (this.#offers.has(key) || this.#damaged.has(key)) continue
      try {
        const offer = this.#decode(await store.get(key))
        if (keyOf(offer) !== key) throw new Error('it was renamed')
        this.#offers.set(key, offer)
      } catch (error) {
        this.#damaged.add(key)
        logger.log('warn', 'vault-offer-damaged', { file: key, reason: describeError(error) })
      }
    }
  }

  /**
   * Returns false if its founder has its share already. When all places are taken, the peer with
   * the most offers loses one, so that a few peers cannot keep the others out.
   */
  async makeRoom(offer: Offer): Promise<boolean> {
    if (this.#offers.has(keyOf(offer))) return true
    const byPeer = Map.groupBy(this.all(), ({ founder }) => founder)
    const own = byPeer.get(offer.founder)?.length ?? 0
    if (own >= offersOfPeerMax) return false
    if (this.#offers.size < offersMax) return true
    const [most = []] = [...byPeer.values()].sort((a, b) => b.length - a.length)
    const last = most.at(-1)
    if (last === undefined || most.length <= own + 1) return false
    await this.remove(last)
    this.#parts.logger.log('warn', 'vault-offer-displaced', { from: last.founder, vault: last.id })
    return true
  }

  /** Adds or replaces an offer. */
  async keep({ id, name, founder, foundedBy, keys: all }: Offer): Promise<void> {
    const { store, files, peers } = this.#parts
    const oldestFirst = all.entries().toSorted(([a], [b]) => a - b)
    const keys = new DataKeys(oldestFirst.slice(0, offerKeysMax))
    const offer = { id, name, founder, foundedBy, keys, wasListed: peers.isListed(founder) }
    const sealed = files.sealKeys(keys, { id: hexDecode(id) as Uint8Array, name, founder })
    const text = JSON.stringify({
      version: foundedBy ? 2 : 1,
      ...offer,
      keys: base64urlEncode(sealed),
    })
    await store.put(keyOf(offer), utf8Encode(`${text}\n`))
    this.#offers.set(keyOf(offer), offer)
  }

  async remove(offer: Offer): Promise<void> {
    await this.#parts.store.delete(keyOf(offer))
    this.#offers.delete(keyOf(offer))
  }

  #decode(bytes: Uint8Array = emptyBytes): KeptOffer {
    const { version, id, name, founder, foundedBy, keys, wasListed } = JSON.parse(
      utf8Decode(bytes) ?? '',
    )
    if (!formatVersions.includes(version)) throw new Error('its format is not known')
    if (!isVaultName(name) || ![founder, foundedBy ?? founder].every((one) => parseAgentId(one).ok))
      throw new Error('it is malformed')
    const vault = { id: hexDecode(id) ?? emptyBytes, name, founder: founder as AgentId }
    const opened = this.#parts.files.openKeys(base64urlDecode(keys) ?? emptyBytes, vault)
    return {
      ...vault,
      id: hexEncode(vault.id),
      foundedBy,
      keys: opened,
      wasListed: wasListed === true,
    }
  }
}

function keyOf({ id, founder }: NamedVault): string {
  return `${offersPrefix}${hexEncode(sha256(utf8Encode(`${founder} ${id}`)).subarray(0, 16))}.json`
}
