// Keeps the mail of an agent in records: each entry as MessagePack, under its key as JSON.

import { decode, encode } from '@msgpack/msgpack'
import type { Random } from '@myelin/base'
import { type MailEntry, type MailJournal, type MailKey, mailEpochBytes } from '@myelin/fabric'
import type { RecordFile } from './record-file.ts'

const prefix = 'mail/'
const epochKey = 'mail-epoch'

/** Opens the journal of a home, or begins one. */
export async function openRecordJournal(records: RecordFile, random: Random): Promise<MailJournal> {
  const known = await records.get(epochKey)
  const epoch = known ?? random.fill(new Uint8Array(mailEpochBytes))
  if (known === undefined) await records.write(new Map([[epochKey, epoch]]))
  const entries = (await records.read(prefix)).map(([key, bytes]) => ({
    key: JSON.parse(key.slice(prefix.length)) as MailKey,
    value: decode(bytes),
  }))
  const writing = new Set<unknown>()
  const watchers: ((error: Error) => void)[] = []
  let last = Promise.resolve()
  let failure: Error | undefined
  const fail = (error: Error) => {
    failure ??= error
    for (const tell of watchers.splice(0)) tell(error)
  }
  return {
    epoch,
    takeEntries: () => entries.splice(0).sort(byKey),
    write: (key, value) => {
      if (failure !== undefined) throw failure
      const bytes = value === undefined ? undefined : encode(value, { ignoreUndefined: true })
      writing.add(value)
      last = records.write(new Map([[prefix + JSON.stringify(key), bytes]]))
      last.then(() => writing.delete(value), fail)
    },
    isWritten: (value) => !writing.has(value),
    settled: () => last,
    watchFailure: (failed) => void watchers.push(failed),
  }
}

/** Numbers count as numbers, so that mail 10 follows mail 9. */
function byKey({ key: one }: MailEntry, { key: other }: MailEntry): number {
  const at = one.findIndex((part, i) => part !== other[i])
  return (one[at] ?? '') < (other[at] ?? '') ? -1 : 1
}
