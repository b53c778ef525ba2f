// The receiving side of mail that other agents have carried or kept. The agent that brings it
// proves nothing: encryption and signature do. Each failed check has a name, which is reported to
// the agent that brought the mail.

import { type Clock, err, ok, type Result } from '@myelin/base'
import {
  type AgentId,
  agentIdOf,
  type MailKeys,
  openSealedMail,
  publicKeyOf,
  type SealedMailFault,
} from '@myelin/identity'
import { mailReceiptsTypeName, mailTypeName } from '@myelin/wire'
import type { MailAuthorizer } from '../mailbox/incoming.ts'
import { decodeMailBatch, type MailFault } from '../mailbox/mail-codec.ts'
import type { Mailbox } from '../mailbox/mailbox.ts'
import { openReceipts } from '../mailbox/receipts.ts'

/** The parts of `takeSealedMail`. */
export interface SealedIntakeParts {
  readonly self: AgentId
  readonly keys: Pick<MailKeys, 'find'>
  readonly clock: Clock
  readonly mailbox: Pick<Mailbox, 'take' | 'returnReceipts'>
  /**
   * Returns the permissions for mail of an agent that may not be connected; undefined for an
   * unknown agent. `isAnswer` means that the mail contains only receipts.
   */
  authorizerOf(from: AgentId, isAnswer: boolean): MailAuthorizer | undefined
}

/** Why encrypted mail was not accepted. */
export type SealedIntakeFault =
  | SealedMailFault
  | MailFault
  /** It was encrypted for this agent, but not by a mailbox. */
  | 'mail_type'
  /** The encrypted batch names other agents than its envelope. */
  | 'mail_addresses'
  /** It is genuine, but its sender is unknown. The sender gets no receipt either. */
  | 'mail_stranger'
  /** It is genuine, but there is no room at the moment: it may be sent again. */
  | 'mail_no_room'

/**
 * Takes encrypted mail. The result is ok once the mail is durable, and receipts are sent back as
 * mail. Rejects if the store fails.
 */
export async function takeSealedMail(
  sealed: Uint8Array,
  { self, keys, clock, mailbox, authorizerOf }: SealedIntakeParts,
): Promise<Result<AgentId, SealedIntakeFault>> {
  const options = { self: publicKeyOf(self), keys, nowMs: clock.wallMs() }
  const opened = openSealedMail(sealed, options)
  if (!opened.ok) return opened
  const { type, payload } = opened.value
  if (type !== mailTypeName) return err('mail_type')
  const batch = decodeMailBatch(payload)
  if (!batch.ok) return batch
  const from = agentIdOf(opened.value.from)
  if (batch.value.from !== from || batch.value.to !== self) return err('mail_addresses')
  const isAnswer = batch.value.mails.every((mail) => mail.type === mailReceiptsTypeName)
  const authorizer = authorizerOf(from, isAnswer)
  if (authorizer === undefined) return err('mail_stranger')
  const receipts = await mailbox.take(batch.value, authorizer)
  const answers = openReceipts(receipts)
  if (answers.ok && answers.value.entries.some(({ reason }) => reason === 'full'))
    return err('mail_no_room')
  // Receipts for receipts would go back and forth forever.
  if (!isAnswer) mailbox.returnReceipts(from, receipts)
  return ok(from)
}
