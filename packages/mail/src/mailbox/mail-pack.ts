// Joins several mails, as in a batch. A store keeps them in one row, which takes a tenth of the
// work that separate rows take.

import { ByteReader, err, ok, type Result } from '@myelin/base'
import { mailPackBytesMax, mailPackMessagesMax } from './limits.ts'
import { type MailFault, mailBytesOf, putMail, readMail } from './mail-codec.ts'
import type { Mail } from './ports.ts'

/** Collects mails for one row of a store. */
export class MailPack {
  #bytes = new Uint8Array(0)
  #view = new DataView(this.#bytes.buffer)
  #used = 0
  #messages = 0

  get messages(): number {
    return this.#messages
  }

  /** Returns false if the pack is full. An empty one accepts any mail. */
  add(mail: Mail): boolean {
    const end = this.#used + mailBytesOf(mail)
    if (this.#messages === 0) this.#reserve(end)
    else if (end > this.#bytes.length || this.#messages >= mailPackMessagesMax) return false
    this.#used = putMail(this.#bytes, this.#view, this.#used, mail)
    this.#messages += 1
    return true
  }

  /** Returns the bytes and empties the pack. They are valid until the next mail is added. */
  take(): Uint8Array {
    const taken = this.#bytes.subarray(0, this.#used)
    this.#used = 0
    this.#messages = 0
    return taken
  }

  /** The extra memory that one large mail needed is released. */
  #reserve(bytes: number): void {
    const length = Math.max(mailPackBytesMax, bytes)
    if (this.#bytes.length === length) return
    this.#bytes = new Uint8Array(length)
    this.#view = new DataView(this.#bytes.buffer)
  }
}

/** Decodes the mails of a pack. Payloads and ids are views of `bytes`. */
export function decodeMails(bytes: Uint8Array): Result<readonly Mail[], MailFault> {
  const reader = new ByteReader(bytes)
  const mails: Mail[] = []
  while (reader.remaining > 0) {
    const mail = readMail(reader)
    if (!mail.ok) return err(mail.fault)
    mails.push(mail.value)
  }
  return ok(mails)
}
