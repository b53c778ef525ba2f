// Keeps the mail of an agent in records: each entry as MessagePack, under its key as JSON.

import { decode, encode } from '@msgpack/msgpack'
import type { Random } from '@myelin/base'
import type { Fabric } from '@myelin/fabric'
import { type MailEntry, type MailJournal, type MailKey, mailEpochBytes } from '@myelin/mail'
import { lettersBeyond } from './dead-letter-bound.ts'
import { deadLetterBytesMax } from './limits.ts'
import type { RecordFile } from './record-file.ts'

const prefix = 'mail/'
const epochKey = 'mail-epoch'

export interface RecordJournal extends MailJournal {
  /** Resumes the mailbox when a full disk has room again, and bounds its dead letters. */
  attend(mailbox: Fabric['mailbox']): void
}

/** Opens the journal of a home, or begins one. */
export async function openRecordJournal(
  records: RecordFile,
  random: Random,
): Promise<RecordJournal> {
  const known = await records.get(epochKey)
  const epoch = known ?? random.fill(new Uint8Array(mailEpochBytes))
  if (known === undefined) await records.write(new Map([[epochKey, epoch]]))
  const entries = (await records.read(prefix)).map(([key, bytes]) => ({
    key: JSON.parse(key.slice(prefix.length)) as MailKey,
    value: decode(bytes),
  }))
  const writing = new Set<unknown>()
  /** Values whose commit has failed. The file writes them with a later one. */
  const late: unknown[] = []
  let mailbox: Fabric['mailbox'] | undefined
  records.watchRecovery(() => {
    for (const value of late.splice(0)) writing.delete(value)
    mailbox?.pathsChanged()
    mailbox?.handlersChanged()
  })
  let isTrimDue = false
  const trim = () => {
    isTrimDue = false
    const letters = mailbox?.deadLetters(0, Number.POSITIVE_INFINITY) ?? []
    // A deletion that cannot be stored now is stored later.
    for (const number of lettersBeyond(letters, deadLetterBytesMax))
      mailbox?.forget(number).catch(() => {})
  }
  return {
    epoch,
    attend: (given) => {
      mailbox = given
    },
    takeEntries: () => entries.splice(0).sort(byKey),
    write: (key, value) => {
      const bytes = value === undefined ? undefined : encode(value, { ignoreUndefined: true })
      const written = records.write(new Map([[prefix + JSON.stringify(key), bytes]]))
      if (typeof value !== 'object') return
      if (key[0] === 'dead' && !isTrimDue) {
        isTrimDue = true
        void Promise.resolve().then(trim)
      }
      writing.add(value)
      written.then(
        () => writing.delete(value),
        () => late.push(value),
      )
    },
    isWritten: (value) => !writing.has(value),
    settled: () => records.settled(),
    shortageOf: (bytes) => records.failure ?? records.shortageOf('mail', bytes),
  }
}

/** Numbers count as numbers, so that mail 10 follows mail 9. */
function byKey({ key: one }: MailEntry, { key: other }: MailEntry): number {
  const at = one.findIndex((part, i) => part !== other[i])
  return (one[at] ?? '') < (other[at] ?? '') ? -1 : 1
}
