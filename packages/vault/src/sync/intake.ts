// Takes from a parcel what is genuine, and notes who has sent what is not.

import { type Clock, hexEncode, type Logger, type Result } from '@myelin/base'
import { verifyEd25519Apart } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import { type Batch, type SeenBatch, signedBytes } from '../batches/batch.ts'
import { isCleaned, isPermits } from '../batches/content.ts'
import type { DataKeys } from '../batches/data-keys.ts'
import type { VaultStore } from '../ports.ts'
import type { TakeFault, Taken } from '../replica/replica.ts'
import { isAheadOf } from '../stamp.ts'
import type { Vault } from '../vault.ts'
import { decodeParcel, type Parcel } from './parcel.ts'
import { Suspects, type WrongSending } from './suspects.ts'

export interface IntakeParts {
  readonly vault: Vault
  readonly store: VaultStore
  readonly keys: DataKeys
  readonly clock: Clock
  readonly logger: Logger
  /** Checks a signature of Ed25519. By default, this happens in other threads. */
  readonly verify?: typeof verifyEd25519Apart | undefined
  keepKeys(keys: DataKeys): void
}

export interface ParcelOutcome {
  /** The number of new batches. */
  readonly taken: number
  /** Whether some came before their causes. */
  readonly isBehind: boolean
}

export class Intake {
  readonly suspects: Suspects
  readonly #parts: IntakeParts

  constructor(parts: IntakeParts) {
    this.#parts = parts
    this.suspects = new Suspects(parts.clock)
    const { logs } = parts.vault.replica
    for (const { number, writer } of logs.all())
      if (logs.endsOf(number).length > 1) this.suspects.note(logs.agentOf(writer), 'log_forked')
  }

  /** Undefined if it is empty or malformed, or if its sender is not heard at present. */
  decode(from: AgentId, bytes: Uint8Array): Parcel | undefined {
    if (bytes.length === 0 || this.suspects.isIgnored(from)) return undefined
    const decoded = decodeParcel(bytes)
    if (decoded.ok) return decoded.value
    this.#refuse(from, 'vault-parcel-refused', decoded.fault)
    return undefined
  }

  async take(from: AgentId, parcel: Parcel): Promise<ParcelOutcome> {
    const { vault, logger, clock } = this.#parts
    const { heads, keys, batches, gaps, isInOrder } = parcel
    if (gaps !== undefined && !vault.replica.takeGaps(gaps))
      this.#refuse(from, 'vault-gaps-refused', 'gaps_signature')
    if (vault.noticeHeads(heads)) logger.log('warn', 'vault-was-restored', { vault: vault.id })
    this.#takeKeysOf(from, keys)
    // Its signature is not checked, so only the sender can be named.
    if (batches.some(({ head }) => isAheadOf(head.stamp, clock.wallMs())))
      this.suspects.note(from, 'batch_early')
    const news = batches.filter((batch) => !vault.replica.isFutile(batch))
    const areGenuine = await this.areGenuine(news)
    let [taken, isBehind] = [0, false]
    const missing = new Set<string>()
    for (const [i, batch] of news.entries()) {
      const isAfterMissing = missing.has(hexEncode(batch.head.prev))
      const taking = () => (isAfterMissing ? 'batch_missing' : this.#takeOne(batch, isInOrder))
      const fault = areGenuine[i] ? taking() : 'batch_signature'
      if (fault === 'batch_missing') missing.add(hexEncode(batch.id))
      if (fault === undefined && isPermits(batch.content)) this.#takeKeysOf(from, keys)
      if (fault === undefined) taken += 1
      else if (fault === 'batch_missing') isBehind = true
      else if (fault !== 'batch_known' && fault !== 'batch_gone' && fault !== 'batch_early')
        this.#refuse(from, 'vault-batch-refused', fault, { seq: batch.head.seq })
    }
    vault.replica.settle(heads)
    this.#noteValueless(from, heads, news)
    return { taken, isBehind }
  }

  /** Whether values are needed shows only when this copy has all that the sender has. */
  #noteValueless(from: AgentId, heads: readonly SeenBatch[], news: readonly Batch[]): void {
    const { replica } = this.#parts.vault
    const cleaned = news.filter(({ content }) => isCleaned(content))
    if (cleaned.length === 0 || heads.some((head) => replica.lacks(head))) return
    const needed = new Set(replica.valueless().map(({ valuesOf }) => hexEncode(valuesOf)))
    for (const { id } of cleaned)
      if (needed.has(hexEncode(id))) this.suspects.note(from, 'batch_valueless')
  }

  #takeOne(batch: Batch, isInOrder: boolean): TakeFault | undefined {
    const { store, vault, logger } = this.#parts
    let taken: Result<Taken, TakeFault> | undefined
    store.write(() => {
      taken = vault.replica.take(batch, { isInOrder })
    })
    if (taken?.ok !== true) return taken?.fault
    const { isFork, isUnpermitted } = taken.value
    const writer = vault.replica.logs.agentOf(batch.head.writer)
    if (isUnpermitted) this.suspects.note(writer, 'batch_unpermitted')
    if (isFork) {
      this.suspects.note(writer, 'log_forked')
      logger.log('warn', 'vault-log-forked', { vault: vault.id, writer, seq: batch.head.seq })
    }
    vault.took(batch, taken.value)
    return undefined
  }

  /** Of other members, only keys that a permit names, and none after one that is left out. */
  #takeKeysOf(from: AgentId, received: Parcel['keys']): void {
    const { keys, vault } = this.#parts
    for (const [epoch, key] of received.toSorted(([a], [b]) => a - b)) {
      const isNext = epoch === keys.epoch + 1 && vault.isNamedKey(epoch, key)
      if (isNext || from === vault.founder) this.takeKeys([[epoch, key]])
    }
  }

  /** Takes data keys without a doubt. */
  takeKeys(received: Parcel['keys']): void {
    const { keys, keepKeys, vault } = this.#parts
    const fresh = received.filter(([epoch, key]) => keys.add(epoch, key.slice()))
    if (fresh.length === 0) return
    keepKeys(keys)
    vault.keysArrived()
  }

  #refuse(from: AgentId, event: string, fault: WrongSending, more?: { seq: number }): void {
    const { logger, vault } = this.#parts
    // The log is not for a liar to fill.
    if (!this.suspects.isIgnored(from))
      logger.log('warn', event, { from, vault: vault.id, ...more, fault })
    this.suspects.blame(from, fault)
  }

  areGenuine(batches: readonly Batch[]): Promise<readonly boolean[]> {
    const { verify = verifyEd25519Apart } = this.#parts
    return Promise.all(
      batches.map(({ id, head, signature }) => verify(head.writer, signedBytes(id), signature)),
    )
  }
}
