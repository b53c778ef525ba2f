// Lets A2A clients write to the assistants of an agent. A message becomes a letter, and the letter
// that answers it becomes the result of the task, even if that takes days and restarts. Each client
// is an assistant of its own, so the usual rules for letters apply to it.

import { type Message, Role, TaskState } from '@a2a-js/sdk'
import { RequestMalformedError } from '@a2a-js/sdk/errors'
import {
  type Assistant,
  type LetterLine,
  letterTextBytesMax,
  letterWaitMsMax,
} from '@myelin/assistants'
import { type Clock, describeError, KeyedMutex, type Logger, sleep, utf8Length } from '@myelin/base'
import { followLetters } from './letter-fates.ts'
import { LetterMarks, letterIdOf } from './letter-marks.ts'
import { letterLookMs } from './limits.ts'
import { requireReadable, textOf, textPart } from './part-text.ts'
import type { TaskBook } from './tasks/task-book.ts'
import { isTerminal } from './tasks/task-events.ts'
import type { A2aWorker, TaskHandle } from './turn.ts'

const retryMs = 1000
/** Assistants have no other way to say that they wait for the client. */
const questionEnd = /[?？؟]\s*$/u

export interface LetterWorkersParts {
  /** Joins as the assistant of a client, again if the agent was restarted. */
  readonly desk: (caller: string) => Promise<Assistant>
  readonly clock: Clock
  readonly logger: Logger
}

interface Writing {
  readonly to: string
  readonly caller: string
  readonly message: Message
}

export class LetterWorkers implements Disposable {
  readonly #parts: LetterWorkersParts
  readonly #closing = new AbortController()
  readonly #listening = new Set<string>()
  /** The letters of a client are sent one at a time, since an agent takes few calls at once. */
  readonly #sendMutex = new KeyedMutex<string>()

  constructor(parts: LetterWorkersParts) {
    this.#parts = parts
  }

  /** Waits for the answers to letters that were written before a restart. */
  begin(book: TaskBook): void {
    for (const owner of book.database.owners('thread'))
      this.#listen(owner.slice(owner.indexOf('/') + 1), book)
  }

  /** The assistant with this address, as an A2A agent. */
  worker(to: string): A2aWorker {
    return {
      check: checkLetter,
      receive: async (turn) => {
        turn.begin()
        await this.#write(turn, { to, caller: turn.caller, message: turn.message })
      },
      // `begin` waits for the answers of all tasks. The letter of this one may not have left.
      resume: async (task) => {
        const { status, history = [] } = task.task ?? {}
        const message = history.findLast(({ role }) => role === Role.ROLE_USER)
        if (status?.state !== TaskState.TASK_STATE_SUBMITTED || message === undefined) return
        const caller = new LetterMarks(task.book).callerOf(task, lastLetterId(task), to)
        if (caller === undefined) task.fail('the agent was restarted; send the message again')
        else await this.#write(task, { to, caller, message })
      },
    }
  }

  [Symbol.dispose](): void {
    this.#closing.abort(new Error('the server ends'))
  }

  async #write(task: TaskHandle, { to, caller, message }: Writing): Promise<void> {
    const { book } = task
    const marks = new LetterMarks(book)
    const id = lastLetterId(task)
    const before = book.get(task.id)?.last
    const replyTo = marks.ask({ task, caller, to }, id)
    const sent = await this.#sendMutex.run(caller, async () => {
      const assistant = await this.#parts.desk(caller)
      this.#listen(caller, book)
      if (book.closing.aborted || isTerminal(task.task?.status?.state)) return undefined
      const text = textOf(message.parts)
      return await assistant.send({ id, to, text, ...(replyTo && { replyTo }) })
    })
    if (sent === undefined) return
    marks.sent(task, sent, replyTo)
    const note = sent.note === undefined ? [] : [textPart(sent.note)]
    if (sent.state === 'refused') task.state(TaskState.TASK_STATE_REJECTED, note)
    // A person has to allow the letter first, and does so at the agent itself.
    else if (sent.state === 'held') task.state(TaskState.TASK_STATE_AUTH_REQUIRED, note)
    // The answer can have come first.
    else if (book.get(task.id)?.last === before) task.state(TaskState.TASK_STATE_WORKING)
  }

  #listen(caller: string, book: TaskBook): void {
    if (this.#listening.has(caller)) return
    this.#listening.add(caller)
    void this.#receive(caller, book)
    void this.#follow(caller, book)
  }

  async #follow(caller: string, book: TaskBook): Promise<void> {
    const { clock, desk } = this.#parts
    const signal = AbortSignal.any([this.#closing.signal, book.closing])
    while (!signal.aborted) {
      // `#receive` logs it if the agent is away.
      await followLetters(book, caller, desk).catch(() => {})
      await sleep(clock, letterLookMs, signal).catch(() => {})
    }
  }

  async #receive(caller: string, book: TaskBook): Promise<void> {
    const { clock, logger } = this.#parts
    const { signal } = this.#closing
    while (!signal.aborted) {
      try {
        const assistant = await this.#parts.desk(caller)
        const { letters } = await assistant.wait({ waitMs: letterWaitMsMax, signal })
        for (const letter of letters)
          await this.#take(assistant, letter, book, caller).catch((error: unknown) => {
            // `wait` names each letter once, so one that fails must not take the others with it.
            logger.log('warn', 'a2a-letter-failed', {
              letter: letter.id,
              error: describeError(error),
            })
          })
      } catch (error) {
        if (signal.aborted) return
        logger.log('warn', 'a2a-letters-interrupted', { caller, error: describeError(error) })
        await sleep(clock, retryMs, signal).catch(() => {})
      }
    }
  }

  /** A letter counts as dealt with only when its task has it. */
  async #take(
    assistant: Assistant,
    line: LetterLine,
    book: TaskBook,
    caller: string,
  ): Promise<void> {
    const { id } = line
    const marks = new LetterMarks(book)
    // After a crash, a letter that its task has can come again.
    if (!marks.isAnswer(id)) {
      const match = marks.match(line, caller)
      if (match.task === undefined)
        return await this.#giveBack(assistant, line, match.reason, marks)
      const { task } = match
      const [letter] = await assistant.read([id])
      if (!book.database.isOpen) return
      giveAnswer(task, line, letter?.text ?? '')
      const { status, artifacts = [] } = task.task ?? {}
      const state = status?.state
      const isResult = artifacts.some(({ artifactId }) => artifactId === id)
      if (isTerminal(state) && !(isResult && state === TaskState.TASK_STATE_COMPLETED)) {
        const end = state === TaskState.TASK_STATE_CANCELED ? 'was cancelled' : 'has ended'
        return await this.#giveBack(assistant, line, `its task ${end}`, marks)
      }
      marks.answered(task, match.conversation, line)
    }
    await assistant.shown([id])
    await assistant.status({ done: [id] })
  }

  /** Tells the author, but not in reply: that would count as acting on the letter. */
  async #giveBack(assistant: Assistant, line: LetterLine, reason: string, marks: LetterMarks) {
    this.#parts.logger.log('warn', 'a2a-letter-without-task', { letter: line.id, reason })
    // Two programs that answer everything would never stop.
    if (!marks.isNotice(line.replyTo)) {
      const id = letterIdOf('notice', line.id)
      const text = `Your letter ${line.id.slice(0, 8)} was not delivered to the A2A client: ${reason}. Replies to this notice are not read.`
      marks.noticed(id)
      await assistant.send({ id, to: line.from, subject: 'Not delivered', text })
    }
    await assistant.shown([line.id])
  }
}

function checkLetter({ parts }: Message): void {
  requireReadable(parts)
  const bytes = utf8Length(textOf(parts))
  if (bytes > letterTextBytesMax)
    throw new RequestMalformedError(
      `the message has ${bytes} bytes as text, and a letter at most ${letterTextBytesMax}; send a large file by its url`,
    )
}

function lastLetterId({ id, task }: TaskHandle): string {
  return letterIdOf(id, task?.history.length ?? 0)
}

/** Changes nothing in a task that has ended. */
function giveAnswer(task: TaskHandle, { id, isQuestion }: LetterLine, text: string): void {
  const parts = [textPart(text)]
  if (isQuestion || questionEnd.test(text)) task.state(TaskState.TASK_STATE_INPUT_REQUIRED, parts)
  else {
    task.artifact({ artifactId: id, name: 'answer', parts })
    task.complete()
  }
}
