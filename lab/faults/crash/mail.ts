// The mail of an agent under the crash test: what was said to be in the inbox or the outbox is there, whole, and what was
// said to be done does not come again.

import { createHash } from 'node:crypto'
import { join, resolve } from 'node:path'
import { MailDatabase } from '@myelin/agent/mailbox'
import { systemRandom } from '@myelin/base/system'
import type { AgentId } from '@myelin/identity'
import { mailPriorities } from '@myelin/mail'
import type { CrashSubject } from './subject.ts'

/** What the worker promised of a mail, by its place: `in 7` or `out high 3`. */
export interface MailAnswer {
  readonly mail: string
  /** Of its payload, once it is kept. */
  readonly sha256?: string
  /** `ending` is said before: from then on it may be gone. */
  readonly state: 'kept' | 'ending' | 'ended'
}

export const peer = '12D3KooWHHzSeKaY8xuZVzkLbKFfvNgPPeKhFBGrMbNzbm5akpqu' as AgentId

export const openMail = (folder: string): MailDatabase =>
  MailDatabase.open(join(folder, 'mail.db'), { random: systemRandom, readKeptMax: 50 })

export const digestOf = (bytes: Uint8Array): string =>
  createHash('sha256').update(bytes).digest('hex')

const all = { messagesMax: 1e9, bytesMax: 1e12 }

export const mailSubject: CrashSubject = {
  name: 'mail',
  worker: resolve(import.meta.dirname, 'mail-worker.ts'),
  judge: async (folder, answers) => {
    const store = openMail(folder)
    try {
      return [...judgeAnswers(digestsIn(store), answers as readonly MailAnswer[])]
    } finally {
      await store.close()
    }
  },
}

function digestsIn(store: MailDatabase): Map<string, string> {
  const digests = new Map<string, string>()
  for (const priority of mailPriorities) {
    for (const { cursor, payload } of store.unread({ type: 'data', priority, after: 0 }, all))
      digests.set(`in ${cursor}`, digestOf(payload))
    for (const { sequence, payload } of store.outgoing({ to: peer, priority }, 1, all))
      digests.set(`out ${priority} ${sequence}`, digestOf(payload))
  }
  return digests
}

function* judgeAnswers(
  digests: ReadonlyMap<string, string>,
  answers: readonly MailAnswer[],
): Generator<string> {
  const latest = new Map(answers.map(({ mail, state }) => [mail, state]))
  const kept = new Set<string>()
  for (const { mail, state, sha256 } of answers) {
    if (state !== 'kept') continue
    if (kept.has(mail)) yield `two mails were told that they are ${mail}`
    kept.add(mail)
    const now = latest.get(mail)
    if (now === 'kept' && digests.get(mail) !== sha256) yield `${mail} is gone or has changed`
    if (now === 'ended' && digests.has(mail)) yield `${mail} would come again`
  }
}
