// Idempotency keys of sent mails: the same key means the same mail, even after a restart. The
// receipt for the sender is stored with the key, in the same transaction in which the mail leaves
// the outbox.

import { base64Decode, base64Encode, type Clock, hexEncode } from '@myelin/base'
import { FabricError } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import { isOfOtherContent } from './key-reuse.ts'
import { mailKeysMax } from './limits.ts'
import { type Mail, type MailStore, mailPriorities, type WantedReceipt } from './ports.ts'
import { openReceipt, type Receipt, reaches } from './receipt.ts'
import { mailDigest } from './receipts.ts'

const fingerprintBytes = 6

type Content = Pick<Mail, 'type' | 'payload'>

export interface SentMail {
  readonly priority: Mail['priority']
  readonly sequence: number
  readonly level: WantedReceipt
  readonly expiresMs: number
  /** Identifies type and payload. Keys from before 0.3.0 have none. */
  readonly fingerprint: string | undefined
  /** The outcome, as soon as it is known. */
  readonly receipt: Receipt | undefined
}

interface SentNote {
  /** Priority, number, requested level, end of the mail's time, time of sending, fingerprint, receipt. */
  readonly p: number
  readonly s: number
  readonly l: WantedReceipt
  readonly e: number
  readonly at: number
  readonly f?: string
  readonly r?: string
}

export class SentKeys {
  readonly #store: MailStore
  readonly #clock: Clock
  /** Notes by recipient and id of the mail, the oldest first. */
  readonly #notes = new Map<string, SentNote>()

  constructor(store: MailStore, clock: Clock) {
    this.#store = store
    this.#clock = clock
    const notes = [...store.notes('sent/')].map(([key, text]) => [key, JSON.parse(text)] as const)
    for (const [key, note] of notes.sort(([, a], [, b]) => a.at - b.at)) this.#notes.set(key, note)
  }

  /** Returns undefined for a mail that expired without a receipt, too. */
  get(to: AgentId, id: Uint8Array): SentMail | undefined {
    const note = this.#notes.get(nameOf(to, id))
    if (note === undefined || (note.r === undefined && note.e <= this.#clock.wallMs()))
      return undefined
    return {
      priority: mailPriorities[note.p] as Mail['priority'],
      sequence: note.s,
      level: note.l,
      expiresMs: note.e,
      fingerprint: note.f,
      receipt: receiptOf(note),
    }
  }

  /**
   * The level that a repeated call waits for: that of the first call, or its own if that is higher.
   * Throws if no such receipt will come. A recipient confirms each mail as stored, but reports more
   * only if the mail itself asks for it.
   */
  levelToAwait(to: AgentId, known: SentMail, wanted: WantedReceipt): WantedReceipt {
    if (reaches(known.level, wanted)) return known.level
    if (reaches('stored', wanted) && this.#isUnconfirmed(to, known)) return wanted
    const message = `the mail with this idempotency key asked for the receipt "${known.level}", so there will be no receipt "${wanted}"; ask for that in the first call`
    throw new FabricError('FABRIC_OPTION', message, { kind: 'usage' })
  }

  /** Before 0.3.0, a key kept its receipt `sent` when the recipient confirmed the mail. */
  #isUnconfirmed(to: AgentId, { priority, sequence, receipt }: SentMail): boolean {
    if (receipt === undefined) return true
    const [mail] = this.#store.outgoing({ to, priority }, sequence, { messagesMax: 1, bytesMax: 0 })
    return mail?.sequence === sequence
  }

  sent(to: AgentId, mail: Mail): void {
    const { id, priority, sequence: s, receipt: l, expiresMs: e } = mail
    this.#forgetOld()
    const at = this.#clock.wallMs()
    this.#put(nameOf(to, id), {
      p: mailPriorities.indexOf(priority),
      s,
      l,
      e,
      at,
      f: fingerprintOf(mail),
    })
  }

  /** Whether a receipt belongs to a mail that is known by its key. */
  isOf(to: AgentId, { id, sequence }: Pick<Mail, 'id' | 'sequence'>): boolean {
    return this.#notes.size > 0 && this.#notes.get(nameOf(to, id))?.s === sequence
  }

  /** Stores the receipt for the sender of the mail. */
  answered(to: AgentId, id: Uint8Array, receipt: Receipt): void {
    const name = nameOf(to, id)
    const note = this.#notes.get(name)
    if (note === undefined || note.s !== receipt.sequence) return
    if (note.r !== undefined && !replaces(receipt, note, to)) return
    if (receipt.level !== 'failed' && !reaches(receipt.level, note.l)) return
    this.#put(name, { ...note, r: base64Encode(receipt.encoded) })
  }

  /**
   * What the key of an outgoing dead letter stands for: nothing that can still arrive, the same mail
   * that was sent again since, or other content.
   */
  useOf(to: AgentId, letter: Mail): 'free' | 'sent again' | 'other content' {
    const known = this.get(to, letter.id)
    if (known === undefined) return 'free'
    const { fingerprint, receipt, priority, sequence } = known
    if (fingerprint !== undefined && fingerprint !== fingerprintOf(letter)) return 'other content'
    if (receipt?.level === 'failed') return 'free'
    // Without a failure, a letter keeps its key only if the recipient has other content under it.
    const isOwn = priority === letter.priority && sequence === letter.sequence
    return isOwn || (receipt !== undefined && isOfOtherContent(receipt))
      ? 'other content'
      : 'sent again'
  }

  /** The mail was given up, so the next one with its key is a new mail. */
  forget(to: AgentId, id: Uint8Array): void {
    if (this.#notes.delete(nameOf(to, id))) this.#store.note(nameOf(to, id), undefined)
  }

  #put(name: string, note: SentNote): void {
    this.#notes.set(name, note)
    this.#store.note(name, JSON.stringify(note))
  }

  #forgetOld(): void {
    for (const name of this.#notes.keys()) {
      if (this.#notes.size < mailKeysMax) return
      this.#notes.delete(name)
      this.#store.note(name, undefined)
    }
  }
}

/**
 * Any receipt replaces `sent`, and the recipient's refusal replaces what a relay has signed. A failure
 * ends when the recipient has revived the mail. `stored` does not show that, because a late copy gets it too.
 */
function replaces({ level, signer }: Receipt, note: SentNote, to: AgentId): boolean {
  if (level === 'failed') return signer === to && receiptOf(note)?.signer !== to
  if (receiptOf(note)?.level === 'failed') return signer === to && reaches(level, 'delivered')
  return !reaches(note.l, 'stored') && receiptOf(note)?.level === 'sent'
}

/** Identifies type and payload. */
export function fingerprintOf(content: Content): string {
  return base64Encode(mailDigest(content).subarray(0, fingerprintBytes))
}

/** Whether the signer, which may be a relay, was entitled to sign was checked when the receipt arrived. */
function receiptOf({ r }: SentNote): Receipt | undefined {
  const encoded = r === undefined ? undefined : base64Decode(r)
  const receipt = encoded === undefined ? undefined : openReceipt(encoded)
  return receipt?.ok === true ? receipt.value : undefined
}

function nameOf(to: AgentId, id: Uint8Array): string {
  return `sent/${to}/${hexEncode(id)}`
}
