/**
 * The mail of an agent on disk.
 *
 * ```ts
 * import { systemRandom } from '@myelin/base/system'
 * import { MailDatabase } from '@myelin/agent/mailbox'
 *
 * const store = MailDatabase.open('mail.db', { random: systemRandom })
 * console.log(store.unreadTypes()) // prints: []
 * await store.close()
 * ```
 */

export { MailDatabase } from '@myelin/mail/store'
