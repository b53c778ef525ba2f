// The streams of one space in NATS, and the messages in them. All subjects begin with `myelin.jobs.SPACE`:
//
//   RECORDS   job.NAME                      the last record of each job, which NATS repeats on news.NAME
//   VALUES    value.NAME.GROUP.KEY.N        what is too large for it, in chunks
//             value.document.NAME.N         certificates and revocation lists
//             value.register.NAME           rate windows, and the lists of ordering keys
//   TICKETS   ticket.…                      the order in which jobs are looked at (nats-tickets.ts)
//   STATE     state.key, .clock, .shift.S   the mark of the key, the time, and the heartbeats of workers
//             state.flag.FLAG, .deletion    the flags of flags.ts, and the last deletion of jobs

import {
  decodeMessage,
  type MessageAnswer,
  type NatsLink,
  type NatsRequest,
  natsCodes,
  type StreamMessage,
  streamSubject,
} from '@myelin/engines/brokers'
import type { JobState } from '../backend.ts'
import { jobError } from '../errors.ts'
import { commonSource, type Filing, type Stored } from './broker.ts'
import { asJobError } from './engine-errors.ts'

export type StreamKind = 'RECORDS' | 'VALUES' | 'TICKETS' | 'STATE'

export interface Filed extends Stored {
  readonly filing: Filing
  readonly group: string
}

export interface StreamInfo {
  readonly created: string
  readonly config: { readonly storage: string; readonly num_replicas: number }
  readonly state: { readonly last_seq: number; readonly subjects?: Record<string, number> }
}

export const filingHeader = 'Myelin-Filing'
export const extensionHeader = 'Myelin-Extension'

export class NatsStreams {
  readonly link: NatsLink
  readonly prefix: string
  isReplicated = false
  readonly #space: string

  constructor(link: NatsLink, space: string) {
    this.link = link
    this.prefix = `myelin.jobs.${space}`
    this.#space = space
  }

  get warnings(): NatsLink['warnings'] {
    return this.link.warnings
  }

  nameOf(kind: StreamKind): string {
    return `JOBS_${this.#space}_${kind}`
  }

  /** Makes those that are missing. An operator may have made them before, with other settings; they stay. */
  async make(): Promise<void> {
    const { prefix } = this
    const latest = { max_msgs_per_subject: 1 }
    const republish = { src: `${prefix}.job.>`, dest: `${prefix}.news.>` }
    const streams: Readonly<Record<StreamKind, object>> = {
      RECORDS: { subjects: [`${prefix}.job.>`], ...latest, republish },
      VALUES: { subjects: [`${prefix}.value.>`], ...latest },
      TICKETS: { subjects: [`${prefix}.ticket.>`], retention: 'workqueue' },
      STATE: { subjects: [`${prefix}.state.>`], ...latest },
    }
    const make = async ([kind, terms]: [string, object]) => {
      const name = this.nameOf(kind as StreamKind)
      const { config } = await this.link
        .ensureStream({ name, discard: 'new', ...terms })
        .catch(asJobError)
      this.isReplicated ||= config.num_replicas !== 1
      if (config.storage !== 'file')
        throw jobError('JOB_STORE', `NATS would lose jobs: give the stream ${name} file storage`)
    }
    await Promise.all(Object.entries(streams).map(make))
  }

  api<Answer>(subject: string, body: object, ...expected: number[]): Promise<Answer | undefined> {
    return this.link.call<Answer>({ subject, body }, ...expected).catch(asJobError)
  }

  /** With `after`, it resolves with undefined unless that is the last revision of the subject. */
  async put(request: NatsRequest, after?: number): Promise<number | undefined> {
    const condition = after !== undefined && { 'Nats-Expected-Last-Subject-Sequence': `${after}` }
    const subject = `${this.prefix}.${request.subject}`
    const outgoing = {
      ...request,
      subject,
      ...(condition && { headers: { ...request.headers, ...condition } }),
    }
    const calling = this.link.call<{ seq: number }>(
      outgoing,
      natsCodes.wrongLastSequence,
      natsCodes.subjectInUse,
    )
    return (await calling.catch(asJobError))?.seq
  }

  last(kind: StreamKind, subject: string): Promise<StreamMessage | undefined> {
    return this.get(kind, { last_by_subj: `${this.prefix}.${subject}` })
  }

  /** The first message of the subject from this place in the stream on. */
  next(kind: StreamKind, subject: string, seq: number): Promise<StreamMessage | undefined> {
    return this.get(kind, { seq, next_by_subj: `${this.prefix}.${subject}` })
  }

  async get(kind: StreamKind, question: object): Promise<StreamMessage | undefined> {
    const subject = streamSubject('MSG.GET', this.nameOf(kind))
    const answer = await this.api<MessageAnswer>(subject, question, natsCodes.messageMissing)
    return answer && decodeMessage(answer)
  }

  async record(name: string): Promise<Filed | undefined> {
    const message = await this.last('RECORDS', `job.${name}`)
    if (message === undefined) return undefined
    const { revision, body: sealed } = message
    const extension = Buffer.from(message.header(extensionHeader) ?? '', 'base64')
    return { name, revision, sealed, extension, ...decodeFiling(message.header(filingHeader)) }
  }

  /** Resolves like `put`. */
  putRecord({
    name,
    revision,
    sealed,
    extension,
    filing,
    group,
  }: Filed): Promise<number | undefined> {
    const headers = {
      [filingHeader]: encodeFiling(filing, group),
      [extensionHeader]: Buffer.from(extension ?? []).toString('base64'),
    }
    return this.put({ subject: `job.${name}`, body: sealed, headers }, revision)
  }

  /** What follows the start in each subject below it that has messages. */
  async subjects(kind: StreamKind, start: string): Promise<readonly string[]> {
    return [...(await this.counts(kind, start)).keys()]
  }

  /** The number of messages in each of these subjects. */
  async counts(kind: StreamKind, start: string): Promise<ReadonlyMap<string, number>> {
    const common = `${this.prefix}.${start}.`
    const body = { subjects_filter: `${common}>` }
    const info = await this.api<StreamInfo>(streamSubject('INFO', this.nameOf(kind)), body)
    const counts = Object.entries(info?.state.subjects ?? {})
    return new Map(counts.map(([subject, count]) => [subject.slice(common.length), count]))
  }

  /** False if the message has gone before. */
  async delete(kind: StreamKind, seq: number): Promise<boolean> {
    const expected = [natsCodes.messageMissing, ...natsCodes.deleteFailed]
    const subject = streamSubject('MSG.DELETE', this.nameOf(kind))
    return (await this.api(subject, { seq, no_erase: true }, ...expected)) !== undefined
  }

  async dropValues(...start: readonly string[]): Promise<void> {
    const filter = `${this.prefix}.value.${start.join('.')}.>`
    await this.api(streamSubject('PURGE', this.nameOf('VALUES')), { filter })
  }
}

/** The name of a queue may have dots, and letters that no header can hold. */
export const tokenOf = (queue: string): string => Buffer.from(queue).toString('base64url')

function encodeFiling(filing: Filing, group: string): string {
  const { queue, state, seq, priority, lane, dueMs = '', fence, registration = '' } = filing
  return [
    tokenOf(queue),
    state,
    seq,
    priority,
    commonSource,
    lane,
    dueMs,
    fence,
    registration,
    group,
  ].join(',')
}

export function decodeFiling(header = ''): Pick<Filed, 'filing' | 'group'> {
  const [token = '', state, seq, priority, , lane, due, fence, registration, group = ''] =
    header.split(',')
  const filing: Filing = {
    queue: Buffer.from(token, 'base64url').toString(),
    state: state as JobState,
    seq: Number(seq),
    priority: Number(priority),
    lane: Number(lane),
    fence: Number(fence),
    dueMs: due ? Number(due) : undefined,
    registration: registration || undefined,
  }
  return { filing, group }
}
