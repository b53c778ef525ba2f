// The place of one assistant at its agent, for as long as its program runs. Two programs that ask
// for the same name get different ones.

import type { Clock, Timer, Tracer, TraceSpan } from '@myelin/base'
import { checkOptions, is } from '@myelin/base/options'
import type { AgentId } from '@myelin/identity'
import type {
  Assistant,
  AssistantStatus,
  LeaseOutcome,
  LetterDraft,
  LetterText,
  Presence,
  ProjectLetters,
  SentLetter,
} from '../../assistant.ts'
import { checkAssistantCall } from '../../calls.ts'
import { AssistantError } from '../../errors.ts'
import { causeMs, taskBytesMax } from '../../limits.ts'
import { firstLine, plainText, withinBytes } from '../../plain-text.ts'
import type { Directory } from '../directory/directory.ts'
import { backTo, type Destination, findRecipient } from '../directory/recipients.ts'
import type { MachineLeases } from '../leases/machine-leases.ts'
import { AssistantInbox } from '../letters/assistant-inbox.ts'
import { describeWritten } from '../letters/letter-lines.ts'
import type { LetterPost, Writer } from '../letters/letter-post.ts'
import { writeToProject } from '../letters/project-letters.ts'
import { LeaseTargets } from '../project/lease-targets.ts'
import type { Workplace } from '../project/workplace.ts'
import type { AssistantRow, MachineDatabase } from '../storage/machine-database.ts'
import type { LetterKey } from '../storage/machine-keys.ts'

export interface LocalAssistantParts {
  readonly row: AssistantRow
  readonly key: LetterKey
  readonly workplace: Workplace
  readonly machine: string
  readonly owner: { readonly id: AgentId; readonly name: string; readonly statement: Uint8Array }
  readonly host: AgentId
  readonly database: MachineDatabase
  readonly directory: Directory
  readonly post: LetterPost
  readonly leases: MachineLeases
  readonly clock: Clock
  readonly tracer: Tracer
  /** Called when others should learn something new about this assistant. */
  changed(): void
  closed(assistant: LocalAssistant): void
}

/** How long an assistant counts as working after its last call. */
const workingMs = 2 * 60_000
const sentListedMax = 10
/** The characters of a task. Its bytes have a limit, too. */
const taskLengthMax = 200

export class LocalAssistant implements Assistant {
  readonly id: AgentId
  readonly address: string
  readonly #parts: LocalAssistantParts
  readonly #targets: LeaseTargets
  readonly #inbox: AssistantInbox
  #calledMs: number
  #idling: Timer | undefined
  #isClosed = false

  constructor(parts: LocalAssistantParts) {
    this.#parts = parts
    this.id = parts.row.id
    this.address = `${parts.row.name}@${parts.machine}`
    this.#targets = new LeaseTargets({
      workplace: parts.workplace,
      holder: this.id,
      leases: () => parts.leases.keeper.list().leases,
      ask: (call) => parts.leases.ask(call),
    })
    this.#inbox = new AssistantInbox({ ...parts, id: this.id, address: this.address })
    this.#calledMs = parts.clock.wallMs()
  }

  get calledMs(): number {
    return this.#calledMs
  }

  get presence(): Presence {
    return this.#parts.clock.wallMs() - this.#calledMs < workingMs ? 'working' : 'idle'
  }

  /** Wakes those who wait for letters. */
  notify(): void {
    this.#inbox.notify()
  }

  async who(): ReturnType<Assistant['who']> {
    this.#called()
    const { directory, clock } = this.#parts
    return directory.colleagues(clock.wallMs()).filter(({ id }) => id !== this.id)
  }

  async send(wish: LetterDraft): Promise<SentLetter> {
    checkAssistantCall('send', wish)
    this.#called()
    const { id, to } = wish
    const { directory, post } = this.#parts
    const { content, answered } = this.#contentOf(wish)
    const destination =
      answered && to === ''
        ? backTo(directory, this.#inbox.open(answered).from)
        : findRecipient(directory, to)
    if (destination.id === this.id)
      throw new AssistantError('ASSISTANT_ADDRESS', `${to} is you; write to another one`, {
        kind: 'usage',
      })
    const sent = await post.write(this.#writer(), destination, content, id)
    if (answered !== undefined) post.settle(answered, 'acted')
    return sent
  }

  async sendToProject(wish: Omit<LetterDraft, 'to'>): Promise<ProjectLetters> {
    checkAssistantCall('sendToProject', wish)
    this.#called()
    const { clock, directory, post } = this.#parts
    const { content, answered } = this.#contentOf(wish)
    const sent = await writeToProject(content, wish.id, {
      author: this.id,
      directory,
      nowMs: clock.wallMs(),
      write: (...letter) => post.write(this.#writer(), ...letter),
    })
    if (answered !== undefined && sent.letters.length > 0) post.settle(answered, 'acted')
    return sent
  }

  async inbox(options: Parameters<Assistant['inbox']>[0] = {}): ReturnType<Assistant['inbox']> {
    checkOptions('assistant.inbox', options, { after: is.number, isAll: is.flag, limit: is.number })
    const { after = 0, limit = 20, isAll = false } = options
    checkAssistantCall('inbox', { after, limit, isAll })
    this.#called()
    return this.#inbox.list({ after, limit, isAll })
  }

  async read(
    ids: readonly string[],
    options: Parameters<Assistant['read']>[1] = {},
  ): Promise<readonly LetterText[]> {
    checkOptions('assistant.read', options, { isPeek: is.flag })
    const { isPeek = false } = options
    checkAssistantCall('read', { ids, isPeek })
    this.#called()
    return this.#inbox.read(ids, { isPeek })
  }

  async shown(ids: readonly string[]): Promise<void> {
    checkAssistantCall('shown', { ids })
    this.#settle(ids, 'shown')
  }

  async wait(options: Parameters<Assistant['wait']>[0]): ReturnType<Assistant['wait']> {
    checkOptions('assistant.wait', options, {
      waitMs: is.number,
      listener: is.text,
      signal: is.signal,
    })
    checkAssistantCall('wait', options)
    return await this.#inbox.wait(options)
  }

  async announceAgain(cursors: readonly number[], listener?: string): Promise<void> {
    checkAssistantCall('announceAgain', { cursors, listener })
    this.#inbox.announceAgain(cursors, listener)
  }

  async ask({
    id,
    text,
    choices = [],
    trace,
  }: Parameters<Assistant['ask']>[0]): Promise<SentLetter> {
    checkAssistantCall('ask', { id, text, choices, trace })
    this.#called()
    const { owner, host, machine, post } = this.#parts
    const to: Destination = { id: owner.id, host, address: `human@${machine}` }
    return await post.write(this.#writer(), to, { text, ...given({ trace }), choices }, id)
  }

  async lease(wanted: Parameters<Assistant['lease']>[0]): Promise<LeaseOutcome> {
    checkAssistantCall('lease', wanted)
    this.#called()
    const { row, directory } = this.#parts
    const { pattern, forMs, isShared = false, handTo } = wanted
    const heir = handTo === undefined ? undefined : findRecipient(directory, handTo)
    if (heir?.stranger !== undefined) {
      const message = `${heir.address} cannot hold a lease, because its owner is not accepted`
      throw new AssistantError('ASSISTANT_UNKNOWN', message, { kind: 'usage' })
    }
    const outcome = await this.#targets.take(pattern, (key) => {
      const wish = { ...key, holderName: this.address, isShared, forMs }
      return heir === undefined
        ? { kind: 'take', wish }
        : { kind: 'hand', wish, heir: { holder: heir.id, holderName: heir.address } }
    })
    if (!outcome.isHeld || row.project !== '') return outcome
    return { ...outcome, note: [noProjectNote, outcome.note].filter(Boolean).join(' ') }
  }

  async release(pattern: string): Promise<LeaseOutcome> {
    checkAssistantCall('release', { pattern })
    this.#called()
    return await this.#targets.release(pattern)
  }

  async leases(): Promise<LeaseOutcome> {
    this.#called()
    return await this.#parts.leases.look(await this.#parts.workplace.refresh())
  }

  async status(options: Parameters<Assistant['status']>[0] = {}): Promise<AssistantStatus> {
    checkOptions('assistant.status', options, { task: is.text, done: is.list, sent: is.list })
    const { task, done = [], sent: asked } = options
    checkAssistantCall('status', { task, done, sent: asked })
    this.#called()
    const { database, directory, owner } = this.#parts
    this.#settle(done, 'acted')
    const shortened = task === undefined ? {} : this.#noteTask(task)
    const { count: unread, oldestMs } = database.letters.unread(this.id)
    const named = asked?.flatMap((id) => database.letters.writtenBy(this.id, id) ?? [])
    const sent = (named ?? database.letters.underway(this.id, sentListedMax)).map(describeWritten)
    const machines = directory.machines().map((machine) => ({
      name: machine.label,
      isConnected: directory.isPresent(machine.host),
      ...(machine.isOwn ? {} : { otherOwner: machine.owner }),
    }))
    const { address } = this
    return { address, owner: owner.name, unread, oldestMs, sent, machines, ...shortened }
  }

  begin(name: string, parent: string | undefined): TraceSpan {
    const { clock, database, tracer } = this.#parts
    const sinceMs = clock.wallMs() - causeMs
    const cause = parent ?? database.letters.causeOf(this.id, sinceMs)?.trace
    return tracer.begin(name, { kind: 'server', parent: cause })
  }

  async prompted(): Promise<void> {
    this.#called()
    const nowMs = this.#parts.clock.wallMs()
    this.#parts.database.noteAssistant(this.id, { promptedMs: nowMs })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#idling?.cancel()
    this.#inbox[Symbol.dispose]()
    this.#parts.closed(this)
  }

  #contentOf({ replyTo, text, subject, trace }: Omit<LetterDraft, 'to'>) {
    const answered = replyTo === undefined ? undefined : this.#inbox.find(replyTo)
    const thread = answered && { replyTo: answered.id, thread: answered.thread }
    return { answered, content: { text, ...given({ subject, trace }), ...thread } }
  }

  /** With an unknown id among them, none is changed. */
  #settle(ids: readonly string[], state: 'shown' | 'acted'): void {
    for (const row of ids.map((id) => this.#inbox.find(id))) this.#parts.post.settle(row, state)
  }

  #noteTask(written: string): Pick<AssistantStatus, 'note'> {
    const task = withinBytes(firstLine(written, taskLengthMax), taskBytesMax)
    this.#parts.database.noteAssistant(this.id, { task })
    this.#parts.changed()
    const isWhole = task === plainText(written).trim().replace(/\s+/gu, ' ')
    return isWhole ? {} : { note: `Your task was shortened to: ${task}` }
  }

  #writer(): Writer {
    const { key, owner, row, database } = this.#parts
    const { promptedMs } = database.assistant({ id: this.id }) ?? row
    return { key, credentials: { machine: owner.statement, assistant: row.statement }, promptedMs }
  }

  #called(): void {
    if (this.#isClosed) throw new AssistantError('ASSISTANT_STATE', 'this assistant has left')
    this.#calledMs = this.#parts.clock.wallMs()
    if (this.#idling !== undefined) return
    this.#awaitIdling()
    this.#parts.changed()
  }

  /** Others learn when the assistant has stopped working. */
  #awaitIdling(): void {
    const { clock, changed } = this.#parts
    const leftMs = Math.max(1, this.#calledMs + workingMs - clock.wallMs())
    this.#idling = clock.setTimer(leftMs, () => {
      this.#idling = undefined
      if (this.presence === 'working') this.#awaitIdling()
      else changed()
    })
  }
}

const noProjectNote = 'You have no project, so only other assistants without one see this lease.'

/** Leaves out what was not given. */
function given<Draft extends object>(
  draft: Draft,
): { [Name in keyof Draft]: Exclude<Draft[Name], undefined> } {
  return Object.fromEntries(
    Object.entries(draft).filter(([, value]) => value !== undefined),
  ) as never
}
