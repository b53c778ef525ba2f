// Chooses the next batch for a recipient, and its path. Mail that can never leave is given up here.

import type { Clock } from '@myelin/base'
import { FabricError } from '@myelin/connections'
import { type AgentId, sealedMailBytesMax } from '@myelin/identity'
import { mailReceiptsTypeName } from '@myelin/wire'
import { hides } from './hidden-paths.ts'
import * as limits from './limits.ts'
import { batchHeadBytes, mailBytesOf } from './mail-codec.ts'
import type { PathChoice, PathRequest } from './path-choice.ts'
import { isUrgentPriority, type Mail, type MailPath, type MailStore } from './ports.ts'
import type { Lane, Recipient } from './recipient.ts'

/** Returns why a recipient may not get mail of a type at present; undefined if it may. */
export type MailRefusal = (to: AgentId, type: string) => Error | undefined

export interface BatchChoiceParts {
  readonly clock: Clock
  readonly store: MailStore
  readonly paths: PathChoice
  readonly refusalOf?: MailRefusal | undefined
  giveUp(lane: Lane, sequence: number, error: Error): void
}

interface NextMails {
  readonly lane: Lane
  readonly mails: readonly Mail[]
  readonly path: MailPath
  /** True if the sender asked for this path. */
  readonly isRequested: boolean
}

export class BatchChoice {
  readonly #parts: BatchChoiceParts

  constructor(parts: BatchChoiceParts) {
    this.#parts = parts
  }

  /**
   * Returns the most urgent mails that no path has yet and one can take, as many as share a path.
   */
  next(recipient: Recipient, isUrgent: boolean): NextMails | 'no path' | undefined {
    let next = this.#findMails(recipient, isUrgent)
    while (next === 'given up') next = this.#findMails(recipient, isUrgent)
    return next
  }

  #findMails(
    recipient: Recipient,
    isUrgent: boolean,
  ): NextMails | 'no path' | 'given up' | undefined {
    const { agent, lanes } = recipient
    const { paths } = this.#parts
    let isAny = false
    for (const lane of lanes) {
      // Urgent mail does not wait for the answers to other mail.
      if (isUrgent && !isUrgentPriority(lane.priority)) break
      const mails = this.#liveMails(lane)
      if (mails.length === 0) continue
      // Mail that waits for one path does not hold up other priorities.
      const asked = requestedPathOf(lane, mails)
      const ruled = paths.ruled(agent, asked ?? 'auto')
      const requested = ruled === 'auto' ? asked : ruled
      // Empty mails alone are not worth a pause, which would delay new mail on other paths.
      isAny ||= !hides(requested) || mails.some(({ type }) => type !== '')
      // A call to the recipient or its relays would show what the path hides.
      if (!hides(requested)) recipient.needs ??= paths.need(agent)
      else if (!hides(asked)) {
        recipient.needs?.[Symbol.dispose]()
        recipient.needs = undefined
      }
      const bytes = mails.reduce((sum, { payload }) => sum + payload.length, 0)
      const path = paths.choose(
        agent,
        requested,
        bytes,
        lane.oversize?.faultsOf((mails[0] as Mail).sequence),
      )
      if (path === undefined && requested !== undefined) paths.seek(agent, requested)
      if (typeof path !== 'object') continue
      if (this.#giveUpRefused(lane, mails)) return 'given up'
      const fitting = this.#fitting(recipient, lane, mails, path)
      // The first mail was given up, so there is more to look at.
      if (fitting.length === 0) return 'given up'
      return { lane, mails: fitting, path, isRequested: requested !== undefined }
    }
    return isAny ? 'no path' : undefined
  }

  /** The recipient may have lost a right while its mail waited. Returns true if mail was given up. */
  #giveUpRefused(lane: Lane, mails: readonly Mail[]): boolean {
    const { refusalOf, giveUp } = this.#parts
    const refusals = new Map<string, Error | undefined>()
    let isAny = false
    for (const { type, sequence } of mails) {
      if (type === '' || type === mailReceiptsTypeName) continue
      if (!refusals.has(type)) refusals.set(type, refusalOf?.(lane.to, type))
      const refusal = refusals.get(type)
      if (refusal === undefined) continue
      giveUp(lane, sequence, refusal)
      isAny = true
    }
    return isAny
  }

  /**
   * Returns as many mails as the recipient accepts at once. A mail that it can never accept returns
   * to its sender and holds up no other.
   */
  #fitting(
    recipient: Recipient,
    lane: Lane,
    mails: readonly Mail[],
    path: MailPath,
  ): readonly Mail[] {
    recipient.batchBytesMax = path.batchBytesMax?.(recipient.agent) ?? recipient.batchBytesMax
    const { batchBytesMax: bytesMax = Number.POSITIVE_INFINITY } = recipient
    const [first] = mails as [Mail]
    let bytes = batchHeadBytes + mailBytesOf(first)
    const message = isSession(path) ? bytes : sealedMailBytesMax(bytes)
    if (message > bytesMax) {
      this.#parts.giveUp(lane, first.sequence, tooLarge(message, bytesMax))
      return []
    }
    if (first.sequence <= (lane.oversize?.aloneUpTo ?? 0)) return [first]
    // Sealed mail is longer, and an intermediary hands it over as one message.
    const together = isSession(path)
      ? bytesMax
      : Math.min(bytesMax / 2, limits.mailBatchBytesCautious)
    let length = 1
    for (const mail of mails.slice(1)) {
      bytes += mailBytesOf(mail)
      if (bytes > together) break
      length += 1
    }
    return length === mails.length ? mails : mails.slice(0, length)
  }

  #liveMails(lane: Lane): readonly Mail[] {
    while (lane.cursor < lane.next) {
      const mails = this.#parts.store.outgoing(lane, lane.cursor, limits.mailPage)
      if (mails.length === 0) break
      const live = this.#withoutExpired(lane, mails)
      if (live.length > 0) return live
    }
    return []
  }

  #withoutExpired(lane: Lane, mails: readonly Mail[]): readonly Mail[] {
    const nowMs = this.#parts.clock.wallMs()
    const requested = requestedPathOf(lane, mails)
    let length = 0
    for (const mail of mails) {
      const withdrawn = lane.withdrawn?.get(mail.sequence)
      if (mail.type !== '' && (withdrawn !== undefined || mail.expiresMs <= nowMs)) {
        this.#parts.giveUp(lane, mail.sequence, withdrawn ?? expired(lane))
        // Any remaining mail is read again. So are empty mails before it, whose path it has decided.
        const before = mails.slice(0, length)
        return before.some(({ type }) => type !== '') ? before : []
      }
      if (lane.wishes.size > 0 && mail.type !== '' && lane.wishes.get(mail.sequence) !== requested)
        break
      length += 1
    }
    return length === mails.length ? mails : mails.slice(0, length)
  }
}

/** Empty mails take the path of the mail after them. Alone, they keep a path that hides their sender. */
function requestedPathOf({ wishes }: Lane, mails: readonly Mail[]): PathRequest | undefined {
  if (wishes.size === 0) return undefined
  const first =
    mails.find(({ type }) => type !== '') ?? mails.find(({ sequence }) => wishes.get(sequence))
  return first && wishes.get(first.sequence)
}

/** Whether a path leads to the recipient itself, which answers each batch. */
export function isSession({ name }: MailPath): boolean {
  return name === 'direct' || name === 'circuit'
}

export function expired({ isCrowded }: Lane): FabricError {
  const why = isCrowded ? 'because the recipient has no room' : 'before it got this far'
  const message = `the mail expired ${why}; raise ttlMs, or check that the peer can be reached`
  return new FabricError('FABRIC_DELIVERY_TIMEOUT', message, { kind: 'recoverable' })
}

function tooLarge(bytes: number, bytesMax: number): FabricError {
  const fact = `the mail has ${bytes} bytes when encoded, and the recipient accepts at most ${bytesMax}`
  const message = `${fact}; send it as a stream, or raise limits.messageBytesMax at the recipient`
  return new FabricError('FABRIC_MAIL_FAILED', message, { kind: 'usage' })
}
