// Writes to a bucket at most once, although a write is sent again until a server answers.
//
// NATS recognises a plain write by its id. A write with a condition can succeed only once, since
// even a deleted key keeps a revision that rises. If the condition fails, the history of the key
// tells whether that was the work of an earlier copy of the same write.
//
// NATS compares one subject only. So a write that also depends on another key reads both, and
// requires that nothing at all has been written to the bucket since.

import { randomInt, randomUUID } from 'node:crypto'
import { KeyedMutex, sleep } from '@myelin/base'
import { ConsensusError } from '@myelin/consensus'
import { pauseMs, uploadMsOf } from '../key-values/limits.ts'
import { inDoubt, Trouble, unanswered } from '../key-values/trouble.ts'
import type { NatsBucket, StoredMessage } from './bucket.ts'
import { hasCode, natsCodes } from './faults.ts'
import { operationHeader } from './keys.ts'

/** Servers keep the id of a write that they have refused, so one with a condition has its own. */
const ownIdHeader = 'Myelin-Write'

/** The guarded writes to one bucket would all be in each other's way. */
const guardedMutex = new KeyedMutex<NatsBucket>()

export interface NatsWrite {
  readonly subject: string
  /** Without one, the key is deleted. */
  readonly value: Uint8Array | undefined
  readonly expected: number | undefined
  /** Another subject, and the revision that its last message must have. */
  readonly guard?: { readonly subject: string; readonly revision: number } | undefined
}

/** Returns the revision, or undefined if the key has another one than `expected`. */
export async function writeNats(bucket: NatsBucket, write: NatsWrite): Promise<number | undefined> {
  const writing = new Writing(bucket, write)
  try {
    return await writing.run()
  } catch (error) {
    const isOpen = writing.isInDoubt && error instanceof ConsensusError
    throw isOpen && error.code !== 'CONSENSUS_CLOSED'
      ? inDoubt(bucket.failover.place, error)
      : error
  }
}

class Writing {
  readonly #bucket: NatsBucket
  readonly #write: NatsWrite
  readonly #id = randomUUID()
  readonly #endMs: number
  /** How many copies were sent and not refused. */
  #open = 0

  constructor(bucket: NatsBucket, write: NatsWrite) {
    this.#bucket = bucket
    this.#write = write
    this.#endMs = bucket.failover.endMs
  }

  get isInDoubt(): boolean {
    return this.#open > 0
  }

  async run(): Promise<number | undefined> {
    const bucket = this.#bucket
    const { subject, expected, guard } = this.#write
    const { clock, closed } = bucket.failover
    const endMs = this.#endMs
    if (guard !== undefined) return await guardedMutex.run(bucket, () => this.#runGuarded(guard))
    if (expected === undefined) return await this.#publish({ 'Nats-Msg-Id': this.#id })
    const holds = (last: StoredMessage | undefined) => expected === revisionOf(last)
    // This read may be out of date. That does no harm if the condition seems to hold.
    let last = await bucket.ask(
      (server, signal) => bucket.message(server, { last_by_subj: subject }, { signal }),
      { endMs },
    )
    if (!holds(last) && bucket.isReplicated) last = await bucket.last(subject, endMs)
    for (let count = 0; holds(last); count += 1) {
      if (clock.monotonicMs() >= endMs) throw this.#crowded('of the same key')
      const base = last?.revision ?? 0
      const condition = { 'Nats-Expected-Last-Subject-Sequence': String(base) }
      const revision = await this.#publish({ ...condition, [ownIdHeader]: this.#id })
      if (revision !== undefined) return revision
      // A server that is no longer the leader refuses by its old copy, so the refusal proves nothing.
      last = await bucket.last(subject, endMs)
      if (last?.header(ownIdHeader) === this.#id) return last.revision
      if ((last?.revision ?? 0) === base) await sleep(clock, Math.min(count, pauseMs), closed)
      else if (this.isInDoubt) {
        const earlier = await this.#findEarlier(base)
        if (earlier !== undefined) return earlier
        this.#open = 0
      }
    }
    return undefined
  }

  async #runGuarded(guard: NonNullable<NatsWrite['guard']>): Promise<number | undefined> {
    const bucket = this.#bucket
    const { subject, expected } = this.#write
    const { clock, closed } = bucket.failover
    const questions = [{ last_by_subj: guard.subject }, { last_by_subj: subject }]
    for (let count = 0; clock.monotonicMs() < this.#endMs; count += 1) {
      const { revision: head, barrier } = await bucket.present()
      const [other, last] = await bucket.ask(
        (server, signal) => bucket.messages(server, questions, { barrier, signal }),
        { endMs: this.#endMs },
      )
      const holds = revisionOf(other) === guard.revision
      if (!holds || (expected !== undefined && expected !== revisionOf(last))) return undefined
      const condition = { 'Nats-Expected-Last-Sequence': String(head) }
      const revision = await this.#publish({ ...condition, [ownIdHeader]: this.#id })
      if (revision !== undefined) return revision
      const earlier = this.isInDoubt ? await this.#findEarlier(last?.revision ?? 0) : undefined
      if (earlier !== undefined) return earlier
      this.#open = 0
      // Writers that wait equally long would meet again.
      await sleep(clock, randomInt(Math.min(2 ** count, pauseMs)), closed)
    }
    throw this.#crowded('to the bucket')
  }

  #crowded(which: string): Error {
    const reason = `other writes ${which} were in the way all the time`
    return unanswered(this.#bucket.failover.place, reason)
  }

  /** Undefined if the server has refused it for its condition. */
  async #publish(fields: Readonly<Record<string, string>>): Promise<number | undefined> {
    const { subject, value } = this.#write
    const headers = { ...fields, ...(value === undefined && { [operationHeader]: 'DEL' }) }
    return await this.#bucket.ask(
      async (server, signal) => {
        using inbox = await server.inbox(signal)
        inbox.send({ subject, body: value ?? new Uint8Array(), headers })
        this.#open += 1
        try {
          const answer = await inbox.next()
          // Nobody was there to take it.
          if (answer.headers?.hasError) this.#open -= 1
          const { seq } = server.read<{ readonly seq?: number }>(answer)
          // Some versions answer so while the first copy is not stored yet.
          if (!seq) throw new Trouble('unsure', 'an earlier copy of the write is in flight')
          return seq
        } catch (error) {
          const isFailed =
            hasCode(error, natsCodes.wrongLastSequence) || hasCode(error, natsCodes.subjectInUse)
          if (isFailed || error instanceof ConsensusError) this.#open -= 1
          if (isFailed) return undefined
          throw error
        }
      },
      { endMs: this.#endMs, workMs: uploadMsOf(value) },
    )
  }

  /** The revision of the message that followed `base`, if that is a copy of this write. */
  async #findEarlier(base: number): Promise<number | undefined> {
    const bucket = this.#bucket
    const { subject } = this.#write
    return await bucket.ask(
      async (server, signal) => {
        const barrier = bucket.isReplicated ? await bucket.barrier(server, signal) : undefined
        const from = (seq: number) =>
          bucket.message(server, { seq, next_by_subj: subject }, { barrier, signal })
        const next = await from(base + 1)
        if (next?.header(ownIdHeader) === this.#id) return next.revision
        // A bucket drops the oldest messages of a key first.
        if (base > 0 && (await from(base))?.revision === base) return undefined
        const { config, state } = await bucket.info(server, signal, subject)
        const count = state.subjects?.[subject] ?? Number.POSITIVE_INFINITY
        if (count < config.max_msgs_per_subject) return undefined
        const message = `${bucket.failover.place} has lost an answer, and keeps too short a history`
        throw new ConsensusError('CONSENSUS_NO_QUORUM', message)
      },
      { endMs: this.#endMs },
    )
  }
}

/** The server compares with the last message, and does not know that a deletion is no value. */
function revisionOf(last: StoredMessage | undefined): number {
  return last === undefined || last.isDeleted ? 0 : last.revision
}
