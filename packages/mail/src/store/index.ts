/** Keeps the mail of an agent on disk. */

export { LastingMailStore } from './lasting-mail-store.ts'
export { countMail } from './mail-count.ts'
export { MailDatabase } from './mail-database.ts'
