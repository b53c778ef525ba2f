// The limits of mailboxes.

import { assertLimits, kib, mib, packetPayloadBytesMax } from '@myelin/base'

export { mailNeverMs } from '@myelin/identity'

/** Mails that travel together, and their bytes. A single mail may be larger. */
export const mailBatchMessagesMax = 1024
export const mailBatchBytesMax = 512 * kib
/** As much is read from the store at once. */
export const mailPage = { messagesMax: mailBatchMessagesMax, bytesMax: mailBatchBytesMax } as const
/**
 * The same for mail that travels through intermediaries, which hand it over as one message:
 * machines with little memory accept no more (docs/operations/resource-limits.md#memory-limits-under-attack).
 */
export const mailBatchBytesCautious = 48 * kib
/**
 * Mails that a store keeps in one row, and their bytes. A single mail may be larger. A batch of
 * mails of 1 KiB fills eight rows.
 */
export const mailPackMessagesMax = 64
export const mailPackBytesMax = 80 * kib
/** Bytes of one mail's payload. */
export const mailPayloadBytesMax = packetPayloadBytesMax - 64 * kib
/** Batches that are sent to one agent at the same time. */
export const mailBatchesFlyingMax = 4
/** The same while a far path has room, and at least so many bytes or a full batch wait. */
export const mailBatchesPipelinedMax = 64
export const mailBacklogBytesMin = 64 * kib
/** With so many bytes in flight, only urgent mail leaves. The queue of a session holds no more. */
export const mailFlyingBytesMax = 12 * mib
/** Further batches of critical and high priority. */
export const mailBatchesUrgentMax = 2

/** The longest time to live that a sender can set, in ms. */
export const mailTtlMsMax = 30 * 86_400_000
/** How long a receipt waits for a sender that cannot be reached, in ms. */
export const receiptTtlMs = 14 * 86_400_000
/** How long mail waits for a session that is being opened before it takes another path. */
export const mailDirectWaitMs = 2000
/** How long connections are kept for further mail after the last receipt. */
export const mailLingerMs = 50
/**
 * How long after an intermediary took a mail it is sent again if the recipient's receipt is
 * missing.
 */
export const mailAgainMs = 600_000
/** How long a path is left out for a mail that was too large for it. */
export const mailOversizeMs = 60_000
/** The sender cannot see the last hop, so that gets a minute more for each whole MiB, up to an hour. */
export function mailHandoverMs(bytes: number): number {
  return 60_000 * Math.min(60, Math.floor(bytes / mib))
}

/** Agents to which one agent has unconfirmed mail, and how much of it one of them may cause. */
export const mailRecipientsMax = 100_000
export const mailOutboxMessagesMax = 2_000_000
export const mailOutboxBytesMax = 4096 * mib
/** How many more recipients an outbox holds in memory before it forgets those without mail. */
export const mailRecipientsIdle = 256
/** Idempotency keys that are remembered on either side. The oldest are forgotten first. */
export const mailKeysMax = 100_000

/** Unread mail of all senders. */
export const mailInboxMessagesMax = 4_000_000
export const mailInboxBytesMax = 4096 * mib

/** Unread mails between programs of one agent whose sending program is remembered. */
export const mailOriginsMax = 1_000_000
/** The latest attached programs that are recognised when they connect again. */
export const programsKnownMax = 10_000
/** The share of it that one sender may take, so that others always find room. */
export const mailSenderShare = 0.5
/** The part of a sender's share that its mail may take while it waits for one before it. */
export const mailHeldShare = 0.5
/** Senders whose numbers are remembered, and stores of each. */
export const mailSendersMax = 10_000
export const mailEpochsMax = 8
/**
 * Senders with forgotten stores; for each, the time up to which its mail may have been received.
 */
export const mailForgottenMax = 100_000
/**
 * Mails of one sequence that wait for one before them, and refusals of other mails that are
 * remembered until the sender knows them.
 */
export const mailHeldMax = 1024
export const mailRefusalsMax = 1024
/** Read mails that are kept, so that they can be read again. */
export const readMailsKeptMax = 10_000

/** Mails of one type whose handlers run at the same time. */
export const mailHandlersMax = 64
/** The additional share of handlers for mail of critical and high priority. */
export const mailUrgentHandlersShare = 0.25
/** How long a handler or reader may keep a mail before it is delivered again. */
export const mailHandlerMs = 900_000
/** How often a mail is delivered before it counts as failed. */
export const mailAttemptsMax = 5
/** Mails that wait for another attempt. If there are more, delivery stops. */
export const mailReturnsMax = 1024
/** Mails of other senders that a reader passes over before other work runs. */
export const mailPassedAtOnceMax = 1024

/** How often the time of day is compared with the next expiry in the inbox, because it may jump. */
export const mailExpiryCheckMs = 60_000
/** The least pause between two searches for expired mail, and the share of the time that they may take. */
export const mailExpiryPauseMs = 250
export const mailExpiryTimeShare = 0.05

/**
 * Dead letters whose time to live had ended. If there are more, the oldest of the peer with the most
 * is deleted.
 */
export const expiredLettersMax = 10_000
/** The latest mails of which a late `ack` or `refuse` learns that they are dead letters. */
export const mailFailuresMax = 10_000

/** Inner nodes of a receipt's proof, which is the depth of the tree over the largest batch. */
export const receiptProofHashesMax = 10
/** Receipts under one signature. */
export const receiptsSignedMax = 1024
/** Agents whose receipts take a path of their own. */
export const answerPathsMax = 10_000

assertLimits(mailBatchBytesMax < mib, 'a batch is one message of every session')
assertLimits(receiptsSignedMax >= mailBatchMessagesMax, 'a batch is answered with one signature')
assertLimits(2 ** receiptProofHashesMax >= receiptsSignedMax, 'a proof reaches from leaf to root')

/** The latest mails whose trace contexts are kept. An older one is delivered without its context. */
export const mailTracesMax = 4096

/**
 * How long a relay or broker has to accept mail before the next one is tried, and how long it then
 * comes last.
 */
export const keeperTimeoutMs = 5000
export const keeperSlowMs = 60_000
