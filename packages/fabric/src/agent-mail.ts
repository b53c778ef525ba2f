// Connects the mailbox with the other parts of an agent: mail of sessions enters here, and leaves
// for its handlers.

import { type Clock, type Logger, ok, type Random } from '@myelin/base'
import { exceptionFields } from '@myelin/base/exceptions'
import type { Connections, Drain, Hiding, Link } from '@myelin/connections'
import {
  type FailureCode,
  failureNumbers,
  failureOfNumber,
  failureOfVerdict,
  Refusal,
} from '@myelin/connections'
import type { Gate, Guard, SecurityLog } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type {
  GivenMail,
  InboxMail,
  MailAuthorizer,
  MailStore,
  ReceiptReason,
  ReceiptSigner,
} from '@myelin/mail'
import { decodeMailBatch, directPath, Mailbox, type MailboxOptions } from '@myelin/mail'
import type { IncomingMessage } from '@myelin/session'
import { type MessageTypes, mailReceiptsTypeName } from '@myelin/wire'
import { withoutTextMark } from '@myelin/wire/values'
import type { Deliverable } from './messages/deliverable.ts'
import type { Dispatcher } from './messages/dispatcher.ts'
import { requireMailAllowed } from './messages/posting.ts'

/** What an agent needs to have a mailbox. */
export interface MailParts {
  readonly signer: ReceiptSigner
  readonly store: MailStore
  readonly options?: MailboxOptions | undefined
  /**
   * The permissions of an agent that is not connected, whose mail may arrive through others.
   * Undefined if the agent is refused.
   */
  readonly gateOf?: ((agent: AgentId) => Gate | undefined) | undefined
  /** Whether an agent is blocked. Mail that it sent before is then no longer delivered. */
  readonly isShut?: ((agent: AgentId) => boolean) | undefined
  /** Whether an agent was removed. The outbox takes no mail for it. */
  readonly isRemoved?: ((agent: AgentId) => boolean) | undefined
}

export interface AgentMailParts extends MailParts {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly log: SecurityLog
  readonly guard: Guard
  readonly types: MessageTypes
  readonly drain: Drain
  readonly dispatcher: Dispatcher
  readonly hiding: Hiding
  connections(): Connections
}

export function agentMailbox(parts: AgentMailParts): Mailbox {
  const { dispatcher, connections, clock, types, log } = parts
  const mailbox: Mailbox = new Mailbox({
    ...parts,
    refusalOf: (to, type) => refusalOf(parts, to, type),
    handles: (type) => dispatcher.takes(type),
    isDraining: (type) => dispatcher.isDraining(type),
    handle: (given) => {
      const { from } = given.mail
      dispatcher.dispatch(
        new StoredMessage(given, mailbox.traces.of(given.mail)),
        from,
        gateOfMail(parts, from),
      )
    },
    decode: ({ type, payload }) => {
      // A reader of all mail also gets types that are not registered here. Their payload is bytes.
      const bytes = withoutTextMark(types, type, payload)
      const decoded = types.get(type)?.decode(bytes) ?? ok(bytes)
      return decoded.ok ? { payload: decoded.value } : undefined
    },
    suspect: (agent, fault) =>
      log.record({ kind: 'mail-receipt-invalid', severity: 'warning', agent, detail: fault }),
  })
  mailbox.addPath(
    directPath({
      clock,
      link: (agent) => connections().links.get(agent),
      hasAddress: (agent) => connections().mayFind(agent),
      isListening: () => connections().isCallable,
      keep: (agent) => connections().keeper.keep(agent),
      tracesOf: (mails) => mailbox.traces.ofBatch(mails),
    }),
  )
  return mailbox
}

/** Takes a batch that came in a session as a request. The answer is the signed receipts. */
export async function takeMail(
  mailbox: Mailbox,
  message: IncomingMessage,
  link: Link,
  self: AgentId,
): Promise<void> {
  const { agent } = link.session.peer
  const batch = decodeMailBatch(message.payload)
  const again = (bytes: number) => link.gate.metered('mail', bytes)
  try {
    if (!batch.ok) message.fail(failureNumbers.FABRIC_PAYLOAD, batch.fault)
    else if (batch.value.from !== agent || batch.value.to !== self)
      message.fail(
        failureNumbers.FABRIC_FORBIDDEN,
        'a batch must come from the agent that sent its mail',
      )
    else {
      for (const [index, trace] of message.traces ?? [])
        mailbox.traces.keep(batch.value.mails[index], trace)
      const receipts = await mailbox.take(batch.value, mailAuthorizerOf(link.gate), again)
      message.reply(receipts, mailReceiptsTypeName)
    }
  } catch {
    // The store accepts nothing, or the session has ended: the sender repeats the mail.
    message.fail(
      failureNumbers.FABRIC_HANDLER_FAILED,
      'the mailbox cannot store mail at the moment; it will be sent again',
    )
  } finally {
    message.release()
  }
}

const reasons: Readonly<Record<FailureCode, ReceiptReason>> = {
  FABRIC_HANDLER_FAILED: 'handler-failed',
  FABRIC_ANSWER_STREAMED: 'handler-failed',
  FABRIC_NO_HANDLER: 'type-unknown',
  FABRIC_FORBIDDEN: 'forbidden',
  FABRIC_RATE_LIMITED: 'full',
  FABRIC_OVERLOADED: 'full',
  FABRIC_PAYLOAD: 'payload-invalid',
  FABRIC_TYPE_UNKNOWN: 'type-unknown',
  FABRIC_HANDLER_REFUSED: 'handler-refused',
  FABRIC_INCAPABLE: 'forbidden',
  // The peer will get a new certificate, or a clock is wrong: the sender repeats the mail.
  FABRIC_CERTIFICATE_EXPIRED: 'full',
}

/** Lets the guard judge each mail when it arrives, like any other message. */
export function mailAuthorizerOf(gate: Pick<Gate, 'incoming'>): MailAuthorizer {
  return (type, bytes) => {
    const verdict = gate.incoming(type, bytes)
    return verdict === 'allowed' ? 'none' : reasons[failureOfVerdict[verdict]]
  }
}

/** Judges mail as `send` does, by the rights that its recipient has at present. */
function refusalOf(
  { connections, gateOf, signer }: AgentMailParts,
  to: AgentId,
  type: string,
): Error | undefined {
  if (to === signer.agent) return undefined
  const gate = connections().links.any(to)?.gate ?? gateOf?.(to)
  try {
    if (gate !== undefined) requireMailAllowed(gate, to, type)
    return undefined
  } catch (error) {
    return error as Error
  }
}

/**
 * The type was judged when the mail arrived; the resource is judged when the mail is delivered.
 * Mail of an agent that has been blocked since is not delivered.
 */
function gateOfMail(
  { connections, guard, gateOf, isShut, signer }: AgentMailParts,
  from: AgentId,
): Pick<Gate, 'incoming' | 'touches'> {
  // Roles are for peers. No path accepts mail that claims to come from this agent.
  if (from === signer.agent) return { incoming: () => 'allowed', touches: () => 'allowed' }
  const gate = () =>
    connections().links.any(from)?.gate ?? gateOf?.(from) ?? guard.gate(from, { roles: [] })
  return {
    incoming: () => (isShut?.(from) === true ? 'forbidden' : 'allowed'),
    touches: (type, resource) => gate().touches(type, resource),
  }
}

/** A mail on its way to its handler. */
class StoredMessage implements Deliverable {
  readonly kind = 'message'
  readonly isAcknowledged = true
  readonly isBounded = true
  readonly type: string
  readonly payload: Uint8Array
  readonly timestampMs: number
  readonly priority: InboxMail['priority']
  readonly cursor: number
  readonly origin: object | undefined
  readonly trace: string | undefined
  readonly #end: GivenMail['end']
  #reason: ReceiptReason | undefined
  #delayMs: number | undefined
  #detail: string | undefined
  #isReleased = false

  constructor({ mail, origin, end }: GivenMail, trace: string | undefined) {
    this.trace = trace
    this.cursor = mail.cursor
    this.origin = origin
    this.type = mail.type
    this.payload = mail.payload
    this.timestampMs = mail.createdMs
    this.priority = mail.priority
    this.#end = end
  }

  reply(): boolean {
    return false
  }

  postpone(delayMs?: number): void {
    this.#reason ??= 'full'
    this.#delayMs = delayMs
  }

  blame(error: unknown): void {
    this.#detail = error instanceof Refusal ? error.message : exceptionFields(error).reason
  }

  fail(code: number): boolean {
    this.#reason ??= reasons[failureOfNumber(code)]
    return true
  }

  release(): void {
    if (this.#isReleased) return
    this.#isReleased = true
    this.#end(this.#reason, this.#delayMs, this.#detail)
  }
}
