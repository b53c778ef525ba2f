// The server side of `openChat`: a handler for the requests of pages, and a worker for their turns.

import { utf8Encode } from '@myelin/base'
import {
  anything,
  count,
  custom,
  either,
  flag,
  listOf,
  oneOf,
  openRecord,
  optional,
} from '@myelin/base/check'
import { checkOptions, is } from '@myelin/base/options'
import { type HandlerInput, Refusal } from '@myelin/fabric'
import { coreOf, type NodeAgent } from '@myelin/node'
import type { ToolSet } from 'ai'
import { type ChatEvent, type ChatRequest, chatType, registerChatType } from '../protocol.ts'
import { type Caller, Conversation } from './conversation.ts'
import { LiveAnswers } from './live-answers.ts'
import { answerTurn, type ChatContext, type SettingsSource } from './turn-handler.ts'
import { chatQueue, type Owner, Turns } from './turns.ts'

export interface ChatOptions {
  /** Called once for each new, edited or regenerated message, before it is stored. If it throws a `Refusal`, nothing is stored, and the page shows its text. */
  readonly admit?: ((context: ChatContext) => unknown) | undefined
  /** How many answers are written at once; 256 by default. */
  readonly concurrency?: number | undefined
  /** How long a conversation is kept after its last answer; ten years by default. */
  readonly keepMs?: number | undefined
}

const keepMsDefault = 3660 * 86_400_000
/** That of a job's label. */
const chatBytesMax = 256
/** In all tabs of one user. Each keeps its conversation in memory. */
const watchesMax = 100

const chatId = custom<string>(
  'one line',
  (value) =>
    typeof value === 'string' &&
    /^[^\p{Cc}\p{Cs}]+$/u.test(value) &&
    utf8Encode(value).length <= chatBytesMax,
)
const requestForm = either(
  openRecord({ call: oneOf('list') }),
  either(
    openRecord({ call: oneOf('delete'), chat: chatId }),
    openRecord({
      call: oneOf('watch'),
      chat: chatId,
      change: optional(openRecord({ kind: oneOf('append', 'replace', 'continue', 'stop') })),
      seen: optional(
        openRecord({ turn: anything, cursor: optional(listOf(count)), isEnded: flag }),
      ),
    }),
  ),
)

/**
 * Answers the conversations of pages that use `openChat`, and keeps them in the agent's home. `settings` are those of a
 * `ToolLoopAgent`, or a function that gives them for each run of a turn. Disposing of the result ends that.
 *
 * It throws `FABRIC_HANDLER_EXISTS` if the agent serves a chat already.
 *
 * @example
 * serveChat(agent, ({ user }) => ({ model, instructions: `You talk to ${user}.`, tools }))
 */
export function serveChat<Tools extends ToolSet = ToolSet>(
  agent: NodeAgent,
  settings: SettingsSource<Tools>,
  options: ChatOptions = {},
): AsyncDisposable {
  checkOptions('serveChat', options, {
    admit: is.callback,
    concurrency: is.number,
    keepMs: is.number,
  })
  const { admit, concurrency = 256, keepMs = keepMsDefault } = options
  const disposed = new AbortController()
  // A watch never ends by itself, so a close would wait for it.
  const closing = AbortSignal.any([disposed.signal, coreOf(agent).fabric.drain.signal])
  const answers = new LiveAnswers()
  const service = new ChatService(new Turns(agent, answers, keepMs), closing)
  registerChatType(agent.types)
  const handler = agent.handle(chatType, (message) =>
    service.answer(message, agent.security.userOf(message.from), admit),
  )
  const worker = agent.jobs.work<ChatContext>(
    chatQueue,
    (job) => answerTurn(job, settings as unknown as SettingsSource<ToolSet>, answers),
    { at: agent.id, concurrency },
  )
  return {
    [Symbol.asyncDispose]: async () => {
      handler[Symbol.dispose]()
      await worker.close()
      disposed.abort(new Refusal('this agent has stopped serving chats'))
    },
  }
}

class ChatService {
  readonly #turns: Turns
  readonly #closing: AbortSignal
  /** By their owner. */
  readonly #holds = new Map<
    string,
    Set<{ readonly chat: string; readonly conversation: Conversation }>
  >()

  constructor(turns: Turns, closing: AbortSignal) {
    this.#turns = turns
    this.#closing = closing
  }

  answer(message: HandlerInput, user: string | undefined, admit: Caller['admit']): unknown {
    const { payload, from } = message
    const caller = { admit, from, user: user ?? `peer:${from}` }
    if (!requestForm.accepts(payload))
      throw new Refusal(
        `this is no request of a chat, whose id is one line of 1 to ${chatBytesMax} bytes`,
      )
    const request = payload as ChatRequest
    const owner = user === undefined ? { peer: from } : { user }
    if (request.call === 'list') return this.#turns.summaries(owner)
    if (request.call === 'delete') return this.#delete(owner, request.chat)
    return this.#watch(owner, request, caller, message.signal)
  }

  async #delete(owner: Owner, chat: string): Promise<null> {
    using held = this.#hold(owner, chat)
    await held.conversation.delete()
    return null
  }

  async *#watch(
    owner: Owner,
    { chat, change, seen }: ChatRequest & { call: 'watch' },
    caller: Caller,
    signal: AbortSignal,
  ): AsyncGenerator<ChatEvent> {
    using held = this.#hold(owner, chat)
    if (change !== undefined) await held.conversation.change(change, caller)
    yield* held.conversation.watch(seen, AbortSignal.any([signal, this.#closing]))
  }

  #hold(owner: Owner, chat: string): Disposable & { readonly conversation: Conversation } {
    const key = JSON.stringify(owner)
    const holds = this.#holds.get(key) ?? new Set()
    if (holds.size >= watchesMax)
      throw new Refusal(`you have ${watchesMax} chats open; close a tab, or dispose of a chat`)
    const conversation =
      holds.values().find((one) => one.chat === chat)?.conversation ??
      new Conversation(this.#turns, owner, chat)
    const hold = { chat, conversation }
    this.#holds.set(key, holds.add(hold))
    return {
      conversation,
      [Symbol.dispose]: () => {
        holds.delete(hold)
        if (holds.size === 0) this.#holds.delete(key)
      },
    }
  }
}
