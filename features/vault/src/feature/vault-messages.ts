// What peers send to the vaults of an agent: parcels of changes, questions for one entry, and invitations.

import type { Logger } from '@myelin/base'
import { type Received, Refusal } from '@myelin/fabric'
import type { FeatureHost } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { VaultError } from '../errors.ts'
import { decodeInvitation } from '../sync/invitation.ts'
import { decodeQuestion, encodeAnswer } from '../sync/question.ts'
import { invitationType, parcelType, questionType } from './names.ts'
import type { VaultPeers } from './vault-peers.ts'
import type { VaultShelf } from './vault-shelf.ts'

export interface VaultMessagesParts {
  readonly logger: Logger
  readonly peers: Pick<VaultPeers, 'mayOffer'>
  load(): Promise<VaultShelf>
  /** Creates nothing in a home without vaults and offers. */
  loadIfAny(): Promise<VaultShelf | undefined>
  /** Called when an invitation was taken. */
  offered(): void
}

export class VaultMessages {
  readonly #parts: VaultMessagesParts

  constructor(parts: VaultMessagesParts) {
    this.#parts = parts
  }

  listen(handle: FeatureHost['handle']): void {
    handle<Uint8Array>(questionType, ({ from, payload }) => this.#answer(from, payload))
    handle<Uint8Array>(parcelType, (message) => this.#receive(message))
    handle<Uint8Array>(invitationType, ({ from, payload }) => this.#invited(from, payload))
  }

  async #receive({ from, payload, kind }: Received<Uint8Array>): Promise<Uint8Array | undefined> {
    // The payload's memory belongs to the session.
    const bytes = payload.slice()
    const shelf = await this.#parts.loadIfAny()
    const copy = shelf?.addressedBy(bytes)
    if (kind !== 'request') return void (await copy?.hear(from, bytes))
    const answer = (await copy?.exchange.receive(from, bytes).catch(refuse)) ?? new Uint8Array(0)
    // The answer tells the sender that this copy has the batches.
    await copy?.store.settled()
    return answer
  }

  async #answer(from: AgentId, payload: Uint8Array): Promise<Uint8Array> {
    const question = decodeQuestion(payload)
    if (!question.ok) return encodeAnswer(undefined)
    const { vault: name, key, purpose } = question.value
    const { vault, progress } = (await this.#parts.loadIfAny())?.known(name) ?? {}
    const isPermitted =
      vault?.mayAsk(from, question.value) === true && !progress?.withholdsFrom(from)
    // For the agent that asks, both are the same.
    const value = isPermitted && vault.isReadable ? vault.get(key) : undefined
    const { logger } = this.#parts
    logger.log('info', 'vault-entry-asked', { from, vault: name, key, purpose, isPermitted })
    return encodeAnswer(value === undefined ? undefined : await vault?.prove(key), value)
  }

  async #invited(from: AgentId, payload: Uint8Array): Promise<void> {
    const decoded = decodeInvitation(payload)
    const shelf = await (this.#parts.peers.mayOffer(from)
      ? this.#parts.load()
      : this.#parts.loadIfAny())
    const fault = !decoded.ok
      ? decoded.fault
      : await (shelf?.invited(from, decoded.value) ?? 'invitation_of_stranger')
    if (fault !== undefined) this.#parts.logger.log('warn', 'vault-offer-refused', { from, fault })
    else this.#parts.offered()
  }
}

/** The sender reads the reason of a refusal, in every version. */
function refuse(error: unknown): never {
  throw error instanceof VaultError && error.code === 'VAULT_FORBIDDEN'
    ? new Refusal(error.message)
    : error
}
