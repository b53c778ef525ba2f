/** Mail: messages that are kept until their recipient has stored them. */

export { isCancelledLetter, MailCancellation } from './mailbox/cancellation.ts'
export { isExpiredLetter } from './mailbox/dead-letters.ts'
export { directPath, isUnderused, sessionCarriage } from './mailbox/direct-path.ts'
export { hides } from './mailbox/hidden-paths.ts'
export type { MailAuthorizer } from './mailbox/incoming.ts'
export { mailPackMessagesMax, mailTtlMsMax, readMailsKeptMax } from './mailbox/limits.ts'
export {
  decodeMail,
  decodeMailBatch,
  encodeMail,
  encodeMailBatch,
  mailEpochBytes,
  mailIdBytes,
  mailOverheadBytes,
} from './mailbox/mail-codec.ts'
export type { GivenMail } from './mailbox/mail-dispatcher.ts'
export type { MailEntry, MailJournal, MailKey } from './mailbox/mail-journal.ts'
export { type MailOptions, mailRules } from './mailbox/mail-options.ts'
export { decodeMails, MailPack } from './mailbox/mail-pack.ts'
export { Mailbox, type MailboxOptions, type MailboxStats } from './mailbox/mailbox.ts'
export { MemoryMailStore } from './mailbox/memory-store.ts'
export { joinCosts, type RouteCost, type RoutePreference, scoreOf } from './mailbox/navigator.ts'
export type { PathExplanation } from './mailbox/path-choice.ts'
export { usualCostOf } from './mailbox/path-choice.ts'
export { tooLargeForPath } from './mailbox/path-faults.ts'
export {
  type DeadLetter,
  type InboxMail,
  type InboxUse,
  type LaneName,
  type Mail,
  type MailBatch,
  type MailPath,
  type MailPathName,
  type MailStore,
  mailPathNames,
  mailPriorities,
  type OutboxLane,
  type ReadLimits,
  type ReceiptLevel,
  receiptLevels,
  type UnreadPosition,
  type WantedReceipt,
} from './mailbox/ports.ts'
export { MailReader, type ReaderOptions, type TakenMail } from './mailbox/reader.ts'
export { openReceipt, type Receipt, type ReceiptTerms, verifyReceipt } from './mailbox/receipt.ts'
export {
  openReceipts,
  type ReceiptEntry,
  type ReceiptReason,
  type ReceiptSigner,
  signReceipts,
} from './mailbox/receipts.ts'
export { standInMail } from './mailbox/stand-in.ts'
export { ignoreEnded } from './reading/ends.ts'
export type { QueueReaderOptions, ReaderGap } from './reading/read-queue.ts'
export type { MessageReader } from './reading/reader.ts'
export { relayAnswerMs } from './relay/limits.ts'
export { MailRelay, type MailRelayParts } from './relay/mail-relay.ts'
export {
  decodeParcel,
  encodeParcel,
  type MailKeeper,
  type MailKeepers,
  type Parcel,
  parcelIdOf,
} from './relay/parcel.ts'
export { RecordSearch } from './relay/record-search.ts'
export { PeerRecordStore } from './relay/record-store.ts'
export { type SealedIntakeFault, takeSealedMail } from './relay/sealed-intake.ts'
export { type SealedPathParts, sealedPath } from './relay/sealed-path.ts'
export { anonymousSender, unwrapMail, wrapMail } from './relay/wrapped-mail.ts'
