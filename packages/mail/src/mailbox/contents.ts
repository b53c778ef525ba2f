// What a mailbox knows about its store. It is read when the mailbox opens, and again when a store
// that had failed accepts mail again.

import type { Clock, Logger, Random } from '@myelin/base'
import type { Drain, Hiding } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import { DeadLetters } from './dead-letters.ts'
import { InboxQuota, type QuotaOptions } from './inbox-quota.ts'
import { IncomingMail, type MailCounts } from './incoming.ts'
import {
  type GivenMail,
  MailDispatcher,
  type MailDispatcherOptions,
  type MailDispatcherParts,
} from './mail-dispatcher.ts'
import { MailTraces } from './mail-traces.ts'
import type { RoutePreference } from './navigator.ts'
import { setBadNotesAside } from './note-check.ts'
import { OutgoingMail, type OutgoingOptions } from './outgoing.ts'
import { OwedReceipts } from './owed-receipts.ts'
import type { PathChoice } from './path-choice.ts'
import type { InboxMail, MailStore } from './ports.ts'
import type { ReceiptFault, ReceiptSigner } from './receipts.ts'

/** Limits of one mailbox. The defaults are in `limits.ts`. */
export interface MailboxOptions extends OutgoingOptions, QuotaOptions, MailDispatcherOptions {
  /** What matters most when a path for mail is chosen; `balanced` by default. */
  readonly prefer?: RoutePreference | undefined
}

/** The parts of a mailbox. */
export interface MailboxParts {
  readonly signer: ReceiptSigner
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly store: MailStore
  readonly options?: MailboxOptions | undefined
  /** Returns why a recipient may not get mail of a type. Such mail is given up instead of leaving. */
  readonly refusalOf?: ((to: AgentId, type: string) => Error | undefined) | undefined
  /** Decides which paths mail to an agent may take. @internal */
  readonly hiding?: Hiding | undefined
  /** Whether an agent was removed. No mail for it is taken. */
  readonly isRemoved?: ((agent: AgentId) => boolean) | undefined
  /** Whether messages of a type have a handler. */
  handles(type: string): boolean
  /** Whether the handler of a type gets no more mail, because the agent is closing. */
  isDraining?(type: string): boolean
  readonly drain?: Drain | undefined
  /** Gives a mail to its handler. */
  handle(given: GivenMail): void
  /** Decodes the payload with the codec of its type; undefined if it does not fit. */
  decode(mail: InboxMail): { readonly payload: unknown } | undefined
  /** Called when a peer has shown receipts that are forged or meaningless. */
  suspect(agent: AgentId, fault: ReceiptFault): void
}

export interface ContentsParts extends MailboxParts {
  readonly paths: PathChoice
  readonly own: MailDispatcherParts['own']
  readonly counts: MailCounts
  /** Readers that wait for mail without a handler. */
  readonly waiting: Set<() => void>
  readonly handlerSenders: MailDispatcherParts['handlerSenders']
  /** Sends signed receipts back as mail. */
  post(to: AgentId, receipts: Uint8Array): void
}

export interface Contents {
  readonly dead: DeadLetters
  readonly traces: MailTraces
  readonly outgoing: OutgoingMail
  readonly incoming: IncomingMail
  readonly quota: InboxQuota
  readonly receipts: OwedReceipts
  readonly mailDispatcher: MailDispatcher
}

export function readContents(parts: ContentsParts): Contents {
  const { store, options = {} } = parts
  setBadNotesAside(store, parts.logger)
  const dead = new DeadLetters(store)
  const traces = new MailTraces(store)
  const outgoing = new OutgoingMail({ ...parts, dead, traces, options })
  const quota = new InboxQuota(options, store.unreadUse(), dead.use.in)
  const receipts = new OwedReceipts(parts)
  const mailDispatcher = new MailDispatcher({ ...parts, dead, options, quota, receipts })
  const incoming = new IncomingMail({
    ...parts,
    quota,
    arrived: (mail) => mailDispatcher.arrived(mail),
    duplicate: (mail) => receipts.owe(mail, 'failed', 'duplicate'),
    receipts: (bytes, from) => {
      const fault = outgoing.takeReceipts(bytes)
      if (fault !== undefined) parts.suspect(from, fault)
    },
  })
  return { dead, outgoing, incoming, quota, receipts, mailDispatcher, traces }
}
