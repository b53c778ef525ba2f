// Takes from a parcel what is genuine, and notes who has sent what is not.

import { type Clock, equalBytes, hexEncode, type Logger, type Result } from '@myelin/base'
import { verifyEd25519Apart } from '@myelin/crypto'
import type { AgentId } from '@myelin/identity'
import { type Batch, isOfLog, keyOf, type SeenBatch, signedBytes } from '../batches/batch.ts'
import { isPermits, lacksValues } from '../batches/content.ts'
import type { DataKeys } from '../batches/data-keys.ts'
import { chainedBatchesMin, endsOfWriterMax } from '../limits.ts'
import type { VaultStore } from '../ports.ts'
import type { ListSender } from '../replica/gaps.ts'
import type { TakeFault, Taken } from '../replica/replica.ts'
import { isAheadOf } from '../stamp.ts'
import type { Vault } from '../vault.ts'
import { decodeLetter, decodePiece, type Letter } from './letter.ts'
import { type DataKey, decodeParcel, type Parcel } from './parcel.ts'
import { addPiece } from './pieces.ts'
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
  /** The last parcel of each sender that is being taken. */
  readonly #taking = new Map<AgentId, Promise<unknown>>()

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

  /** Undefined if it is malformed, or if pieces of it are still missing. */
  decodeLetter(from: AgentId, bytes: Uint8Array): Letter | undefined {
    if (this.suspects.isIgnored(from)) return undefined
    const piece = decodePiece(bytes)
    const whole = piece && addPiece(this.#parts.store, from, piece)
    if (piece !== undefined && whole === undefined) return undefined
    const letter = whole && decodeLetter(whole)
    if (letter === undefined) this.#refuse(from, 'vault-parcel-refused', 'parcel_malformed')
    return letter
  }

  /** The parcels of one sender are verified side by side, and taken in their order. */
  take(from: AgentId, parcel: Parcel): Promise<ParcelOutcome> {
    const taking = this.#take(from, parcel, this.#taking.get(from))
    const end = (): boolean => this.#taking.get(from) === ended && this.#taking.delete(from)
    const ended = taking.then(end, end)
    this.#taking.set(from, ended)
    return taking
  }

  async #take(
    from: AgentId,
    parcel: Parcel,
    earlier: Promise<unknown> | undefined,
  ): Promise<ParcelOutcome> {
    const { vault, logger, clock } = this.#parts
    const { heads, keys, batches, gaps, follows } = parcel
    if (gaps !== undefined && !vault.replica.takeGaps(gaps, this.#senderOf(from)))
      this.#refuse(from, 'vault-gaps-refused', 'gaps_signature')
    if (vault.noticeHeads(heads)) logger.log('warn', 'vault-was-restored', { vault: vault.id })
    this.#takeKeysOf(from, keys)
    // Its signature is not checked, so only the sender can be named.
    if (batches.some(({ head }) => isAheadOf(head.stamp, clock.wallMs())))
      this.suspects.note(from, 'batch_early')
    const news = batches.filter((batch) => !vault.replica.isFutile(batch))
    const areGenuine = await (vault.may(from, 'own')
      ? this.#areChained(news)
      : this.areGenuine(news))
    if (earlier !== undefined) await earlier
    const isInOrder = follows?.every((head) => !vault.replica.lacks(head)) ?? parcel.isInOrder
    // The permit that names a key may have come in another parcel meanwhile.
    this.#takeKeysOf(from, keys)
    if (batches.length > 0) vault.lacks.expect(heads)
    let [taken, isBehind] = [0, false]
    const missing = new Set<string>()
    const takeAt = (batch: Batch, i: number) => {
      const isAfterMissing = missing.size > 0 && missing.has(hexEncode(batch.head.prev))
      if (areGenuine[i] && this.#isUnwelcome(from, batch))
        return void missing.add(hexEncode(batch.id))
      const taking = () => (isAfterMissing ? 'batch_missing' : this.#takeOne(batch, isInOrder))
      const fault = areGenuine[i] ? taking() : 'batch_signature'
      if (fault === 'batch_missing') missing.add(hexEncode(batch.id))
      if (fault === undefined && isPermits(batch.content)) this.#takeKeysOf(from, keys)
      if (fault === undefined) taken += 1
      else if (fault === 'batch_missing') isBehind = true
      else if (fault !== 'batch_known' && fault !== 'batch_gone' && fault !== 'batch_early')
        this.#refuse(from, 'vault-batch-refused', fault, { seq: batch.head.seq })
    }
    vault.replica.together(() => news.forEach(takeAt))
    vault.replica.settle(heads)
    this.#noteValueless(from, heads, news)
    return { taken, isBehind }
  }

  /**
   * Whether a batch would only fill this copy. What another member passes on is always taken, because
   * that member may have built on it, so the copies still become equal.
   */
  #isUnwelcome(from: AgentId, { head, id }: Batch): boolean {
    const { vault } = this.#parts
    const { replica } = vault
    const writer = replica.logs.agentOf(head.writer)
    if (from !== writer && this.#isMember(from)) return false
    if (replica.verdicts.isOverstepping(head, id) && !vault.may(writer, 'write')) {
      this.suspects.note(writer, 'batch_unpermitted')
      return true
    }
    const log = replica.logs.find(head)
    const ends = log === undefined ? [] : replica.logs.endsOf(log.number)
    if (ends.some((end) => equalBytes(end.id, head.prev))) return false
    if (replica.logs.endsOfWriter(writer).length < endsOfWriterMax) return false
    this.suspects.note(writer, 'too_many_logs')
    return true
  }

  /** The same rule for the list of what is gone. */
  #senderOf(from: AgentId): ListSender {
    const isMember = this.#isMember(from)
    const mayBring = (signer: AgentId): boolean =>
      (isMember && from !== signer) || this.#parts.vault.may(signer, 'write')
    return { isMember, mayBring }
  }

  #isMember(agent: AgentId): boolean {
    const { vault } = this.#parts
    return vault.may(agent, 'read') || vault.may(agent, 'carry')
  }

  /** Whether values are needed shows only when this copy has all that the sender has. */
  #noteValueless(from: AgentId, heads: readonly SeenBatch[], news: readonly Batch[]): void {
    const { replica } = this.#parts.vault
    const cleaned = news.filter(({ content }) => lacksValues(content))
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

  #takeKeysOf(from: AgentId, received: Parcel['keys']): void {
    const { vault, keys } = this.#parts
    if (from === vault.founder && !vault.hasCoOwners) {
      this.takeKeys(received)
      return
    }
    // Several owners can have made keys with one number.
    const further = vault.hasCoOwners ? received.filter(([epoch]) => epoch <= keys.epoch) : []
    // The key of a lost owner may never come.
    const isValid = ([epoch, key]: DataKey) => vault.isNamedKey(epoch, key, { mayBeVoid: false })
    const named = [
      ...(vault.hasCoOwners && !keys.isEmpty ? received.filter(isValid) : []),
      ...further.filter((key) => vault.isNamedKey(...key)),
      ...this.#namedKeys(received),
    ]
    this.#keep(named.filter(([epoch, key]) => keys.addNamed(epoch, key.slice())))
  }

  /** Of other members, only keys that a permit names count, and none after one that is left out. */
  #namedKeys(received: Parcel['keys']): Parcel['keys'] {
    const { keys, vault } = this.#parts
    const byEpoch = Map.groupBy(received, ([epoch]) => epoch)
    const named: DataKey[] = []
    for (let epoch = keys.epoch + 1; ; epoch += 1) {
      const found = byEpoch.get(epoch)?.filter((key) => vault.isNamedKey(...key)) ?? []
      if (found.length === 0) return named
      named.push(...found)
    }
  }

  /** Takes data keys without a doubt. */
  takeKeys(received: Parcel['keys']): void {
    this.#keep(received.filter(([epoch, key]) => this.#parts.keys.add(epoch, key.slice())))
  }

  #keep(fresh: Parcel['keys']): void {
    const { keys, keepKeys, vault } = this.#parts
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

  /**
   * A signature covers the id of the batch before, and so all earlier ones. Their own signatures are only
   * needed to pass them on or to prove them, and an owner, which could erase them anyway, has checked those.
   */
  async #areChained(batches: readonly Batch[]): Promise<readonly boolean[]> {
    if (batches.length < chainedBatchesMin) return await this.areGenuine(batches)
    /** The last batch so far of each log. */
    const ends = new Map<string, Batch>()
    const followed = new Set<Batch>()
    let [log, last]: [string, Batch | undefined] = ['', undefined]
    for (const batch of batches) {
      if (last === undefined || !isOfLog(last.head, batch.head)) log = keyOf(batch.head)
      const before = ends.get(log)
      if (before !== undefined && equalBytes(before.id, batch.head.prev)) followed.add(before)
      ends.set(log, batch)
      last = batch
    }
    const areGenuine = await this.areGenuine(batches.filter((batch) => !followed.has(batch)))
    return areGenuine.includes(false) ? await this.areGenuine(batches) : batches.map(() => true)
  }

  areGenuine(batches: readonly Batch[]): Promise<readonly boolean[]> {
    const { verify = verifyEd25519Apart } = this.#parts
    return Promise.all(
      batches.map(({ id, head, signature }) => verify(head.writer, signedBytes(id), signature)),
    )
  }
}
