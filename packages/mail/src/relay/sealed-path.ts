// Sends mail through relays and brokers: it is encrypted for its recipient and then given to a
// keeper. The outbox keeps it until the recipient's own receipt arrives. So a keeper that loses
// mail costs only time: after a while the next keeper gets the mail, and the recipient recognises
// what it already has.

import { type Clock, type DeadlineOptions, type Random, withDeadline } from '@myelin/base'
import { messageLimitOf } from '@myelin/connections'
import { sha256 } from '@myelin/crypto'
import {
  type AgentId,
  type EnvelopeSigner,
  mailKeyOf,
  type PeerRecord,
  sealMail,
} from '@myelin/identity'
import { mailTypeName } from '@myelin/wire'
import { keeperSlowMs, keeperTimeoutMs } from '../mailbox/limits.ts'
import { encodeMailBatch, mailIdBytes } from '../mailbox/mail-codec.ts'
import { isTooLargeForPath } from '../mailbox/path-faults.ts'
import type { Mail, MailBatch, MailPath, MailPathName } from '../mailbox/ports.ts'
import { entryOf, type ReceiptSigner, signReceipts } from '../mailbox/receipts.ts'
import { GivenMails } from './given-mails.ts'
import { givenAgeShare, givenMs, hedgedBytesMax } from './limits.ts'
import { closed, type MailKeeper, type MailKeepers, type Parcel } from './parcel.ts'

/** The parts of a path through keepers. */
export interface SealedPathParts {
  readonly name: MailPathName
  readonly signer: EnvelopeSigner & ReceiptSigner
  readonly clock: Clock
  readonly random: Random
  readonly keepers: MailKeepers
  /**
   * For keepers that may lose mail: how long the recipient's receipts take at most. Mail without a receipt is given
   * to them again then, instead of hours later.
   */
  receiptMs?(): number
  /** Returns the valid record of an agent, if it is known. */
  recordOf(agent: AgentId): PeerRecord | undefined
  /** Says why mail for an agent has to stay in the outbox. */
  readonly refusalOf?: ((agent: AgentId) => string | undefined) | undefined
}

/** Makes a path that sends mail through keepers. */
export function sealedPath(parts: SealedPathParts): MailPath {
  const { name, keepers, clock, recordOf } = parts
  const given = new GivenMails(
    clock,
    ({ createdMs }) =>
      parts.receiptMs?.() ?? Math.max(givenMs, (clock.wallMs() - createdMs) * givenAgeShare),
  )
  const slow = new SlowKeepers(clock)
  return {
    name,
    reaches(agent) {
      const record = recordOf(agent)
      if (record === undefined) {
        keepers.seekRecord?.(agent)
        return closed('no valid peer record of the agent is known')
      }
      if (mailKeyOf(record) === undefined)
        return closed('the peer record of the agent has no key for encrypted mail')
      const { open, reason } = keepers.of(agent)
      if (open[0] === undefined) return closed(reason)
      const refusal = parts.refusalOf?.(agent)
      return refusal !== undefined
        ? closed(refusal)
        : { isOpen: true, reason: `${open[0].name} keeps it` }
    },
    mayOpen: (agent) => keepers.hasAny?.(agent) !== false,
    batchBytesMax(agent) {
      const record = recordOf(agent)
      return record && messageLimitOf(record)
    },
    hasRoom: (agent) => slow.last(keepers.of(agent).open)[0]?.link?.hasRoom() === true,
    async carry(batch, signal) {
      keepers.seekRecord?.(batch.to)
      const { open, reason } = keepers.of(batch.to)
      if (open.length === 0) throw new Error(reason)
      given.forgetConfirmed(batch)
      const attempts: Promise<Uint8Array>[] = []
      let hasAll = false
      for (const keeper of slow.last(open)) {
        const mails = batch.mails.filter((mail) => !given.has(batch.to, keeper, mail))
        if (mails.length === 0) {
          hasAll = true
          continue
        }
        const attempt = give({ ...batch, mails }, keeper, parts, signal).then((receipts) => {
          for (const mail of mails) given.add(batch.to, keeper, mail)
          return receipts
        })
        attempts.push(attempt)
        try {
          return await withDeadline(attempt, { clock, ...deadlineFor(keeper, mails), what: name })
        } catch {
          // It may still answer, but as long as there are others, mail does not wait for it.
          slow.add(keeper)
        }
      }
      // Every keeper that can take the mail has it.
      if (hasAll) return undefined
      return await Promise.any(attempts).catch(({ errors }: AggregateError) => {
        throw errors.find((error) => !isTooLargeForPath(error)) ?? errors[0]
      })
    },
    ...(parts.receiptMs && { receiptMs: parts.receiptMs.bind(parts) }),
    ...(keepers.need && { need: keepers.need.bind(keepers) }),
    ...(keepers.watch && {
      watch: (changed) =>
        keepers.watch?.((agent, hasLost) => {
          if (hasLost) given.clear()
          changed(agent, hasLost)
        }) as Disposable,
    }),
  }
}

/** When the next keeper gets the mails too. Only mail that is costly to repeat waits out an outage. */
function deadlineFor(
  { link }: MailKeeper,
  mails: readonly Mail[],
): Pick<DeadlineOptions, 'timeoutMs' | 'progress'> {
  const bytes = mails.reduce((sum, { payload }) => sum + payload.length, 0)
  const outageMs = link !== undefined && bytes > hedgedBytesMax ? link.outageMs() : 0
  return { timeoutMs: keeperTimeoutMs + outageMs, progress: link?.transferredBytes }
}

async function give(
  batch: MailBatch,
  keeper: MailKeeper,
  { signer, clock, random, recordOf }: SealedPathParts,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const { from, to, mails } = batch
  const record = recordOf(to)
  if (record === undefined) throw new Error('no valid peer record of the recipient is known')
  // The id is random. Two envelopes of one sender with the same id would be evidence against it,
  // and each encryption makes a new envelope.
  const id = random.fill(new Uint8Array(mailIdBytes))
  const createdMs = Math.floor(clock.wallMs())
  const expiresMs = Math.max(...mails.map((mail) => mail.expiresMs))
  const payload = encodeMailBatch(batch)
  const mail = { id, type: mailTypeName, payload, createdMs, expiresMs }
  const sealed = await sealMail(mail, { signer, record, random })
  if (sealed === undefined)
    throw new Error('the peer record of the recipient has no key for encrypted mail')
  const parcel: Parcel = { priority: (mails[0] as Mail).priority, entries: mails, sealed }
  const receipts = await keeper.keep(to, parcel, signal)
  if (receipts !== undefined) return receipts
  // The keeper cannot sign, so this agent signs that the keeper has the mail.
  const digest = sha256(sealed)
  const entries = mails.map((one) => ({ ...entryOf(one, 'stored'), digest }))
  return await signReceipts(signer, { from, to, atMs: clock.wallMs() }, entries)
}

/** Keepers that have recently failed or answered slowly. */
class SlowKeepers {
  readonly #clock: Clock
  readonly #untilMs = new Map<string, number>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  add({ name }: MailKeeper): void {
    this.#untilMs.set(name, this.#clock.monotonicMs() + keeperSlowMs)
  }

  /** Moves slow keepers to the end. */
  last(keepers: readonly MailKeeper[]): readonly MailKeeper[] {
    const nowMs = this.#clock.monotonicMs()
    for (const [name, untilMs] of this.#untilMs) if (untilMs <= nowMs) this.#untilMs.delete(name)
    const isSlow = ({ name }: MailKeeper) => this.#untilMs.has(name)
    return [...keepers.filter((keeper) => !isSlow(keeper)), ...keepers.filter(isSlow)]
  }
}
