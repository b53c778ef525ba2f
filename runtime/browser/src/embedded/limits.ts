// The bounds of the home of an app, all of which is in memory.

import { assertLimits, kib, mib, packetPayloadBytesMax } from '@myelin/base'
import type { HomePart } from '../home/records.ts'

/** The bytes of records at which each part takes nothing more, so that none can crowd out another. */
export const homeShares: Readonly<Record<HomePart, number>> = {
  mail: 160 * mib,
  groups: 128 * mib,
  vaults: 160 * mib,
}

/** Payloads within the share of mail: unread ones of all senders, and unconfirmed ones to one peer. */
export const mailBounds = {
  inboxBytesMax: 64 * mib,
  outboxBytesMax: 64 * mib,
} as const
/** The payloads of all dead letters of expired mail. */
export const deadLetterBytesMax = 16 * mib
/** Read mails that are kept. The latest one holds the cursor through a restart. */
export const readKeptMax = 1

/** Outdated bytes that may stay in the file, beyond as many as the records have. */
export const slackBytes = 256 * kib
/** The time after which a failed commit is repeated, in ms. */
export const commitAgainMs = 1000
/** The time for which the file only grows after it could not be replaced, in ms. */
export const rewriteAgainMs = 60_000

const { inboxBytesMax, outboxBytesMax } = mailBounds
assertLimits(inboxBytesMax / 2 >= packetPayloadBytesMax, 'the share of a sender must hold any mail')
assertLimits(deadLetterBytesMax >= packetPayloadBytesMax, 'any mail can be a dead letter')
assertLimits(
  inboxBytesMax + outboxBytesMax + deadLetterBytesMax < homeShares.mail,
  'one peer must leave room',
)
// Frames that are being handled enter the groups together, and may be all of the unread mail.
assertLimits(
  homeShares.mail + homeShares.groups + inboxBytesMax + homeShares.vaults <= 512 * mib,
  'a file of twice the size of the records has to be read at once',
)
