// Renews mail from a backup. Its numbers may have been used since the backup, so it starts again with a new epoch.

import { DatabaseSync } from 'node:sqlite'
import type { Clock, Random } from '@myelin/base'
import { type Mail, mailEpochBytes } from '@myelin/mail'
import { MailDatabase } from '@myelin/mail/store'
import { mailReceiptsTypeName } from '@myelin/wire'

/** Why mail that was waiting in a backup becomes a dead letter. */
export const restoredReason =
  'restored from a backup: it may have arrived since; revive it to send it again'
const pageLimits = { messagesMax: 256, bytesMax: 16 * 1024 * 1024 }

/** This also covers mail that a relay keeps, because its recipients recognise each mail. */
export function renewEpoch(path: string, random: Random): void {
  using database = new DatabaseSync(path)
  const epoch = random.fill(new Uint8Array(mailEpochBytes))
  database.prepare('UPDATE epoch SET epoch = ?').run(epoch)
  // Deletes the old location of the file, and receipts that were sent after the backup and would
  // look like a contradiction.
  database.exec("DELETE FROM note WHERE key = 'place' OR key LIKE 'owed/%'")
}

/**
 * Mail with an idempotency key is sent again, because its recipient recognises the key. Other
 * waiting mail becomes a dead letter, and its sender decides. Unread mail stays unread.
 */
export async function renewMailbox(
  path: string,
  { clock, random }: { readonly clock: Clock; readonly random: Random },
): Promise<void> {
  renewEpoch(path, random)
  const store = MailDatabase.open(path, { random })
  try {
    for (const lane of store.outboxLanes()) {
      let mails: readonly Mail[]
      for (let at = store.outboxFloor(lane); ; at = (mails.at(-1) as Mail).sequence + 1) {
        mails = store.outgoing(lane, at, pageLimits)
        if (mails.length === 0) break
        for (const mail of mails) {
          if (mail.isKeyed || mail.type === '') continue
          if (mail.type !== mailReceiptsTypeName) {
            const reason = restoredReason
            store.bury({ side: 'out', peer: lane.to, reason, atMs: clock.wallMs(), mail })
          }
          // Its number stays in use, because recipients wait for missing numbers.
          store.post(lane.to, { ...mail, type: '', payload: new Uint8Array(0), receipt: 'none' })
        }
      }
    }
    await store.settled()
  } finally {
    await store.close()
  }
}
