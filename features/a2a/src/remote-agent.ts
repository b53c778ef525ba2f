// An A2A agent elsewhere, as something that answers requests. Its card says where its interfaces
// are, so they must be at the host of the card: otherwise a card could send tokens and messages
// anywhere, also inside this network.

import { randomUUID } from 'node:crypto'
import {
  AGENT_CARD_PATH,
  type AgentCard,
  type Message,
  type Part,
  Role,
  type Task,
  TaskState,
  taskStateToJSON,
} from '@a2a-js/sdk'
import {
  type Client,
  ClientFactory,
  DefaultAgentCardResolver,
  JsonRpcTransportFactory,
  RestTransportFactory,
} from '@a2a-js/sdk/client'
import { type Clock, describeError, type Logger, silentLogger, sleep } from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import type { HealthLine } from '@myelin/feature'
import { GatewayError } from '@myelin/gateway'
import { remoteWatchMs } from './limits.ts'
import { fileText, joinChunks, textOf, textPart } from './part-text.ts'
import { limitedEvents, limitedText, remoteError } from './remote-bodies.ts'
import { RemoteState, type RemoteTrouble } from './remote-state.ts'
import { RemoteTask } from './remote-task.ts'

export interface RemoteAgentOptions {
  /** The address of the agent, without the path of its card. */
  readonly url: string
  /** Sent to the host of this address alone. */
  readonly token?: string | undefined
  readonly clock: Clock
  readonly fetch?: typeof fetch
  /** Is told when the agent stops taking calls, and when it is back. */
  readonly logger?: Logger
}

export interface RemoteAnswer {
  /** All of the answer. A file that is no text is in it as a `data:` URL. */
  readonly text: string
  /** The file itself, if the answer is one file that is no text, and nothing else. */
  readonly bytes?: Uint8Array
  /**
   * Name them in the next message to continue. `taskId` is empty if the agent needs nothing more.
   */
  readonly contextId: string
  readonly taskId: string
}

interface Link {
  readonly clock: Clock
  readonly state: RemoteState
  /** Asks for the card. */
  readonly look: (signal: AbortSignal) => Promise<RemoteTrouble | undefined>
}

const remoteAgentRules: OptionRules<RemoteAgentOptions> = {
  url: is.text,
  token: is.text,
  clock: is.object,
  fetch: is.callback,
  logger: is.object,
}

export class RemoteAgent {
  readonly card: AgentCard
  readonly #client: Client
  readonly #link: Link

  private constructor(card: AgentCard, client: Client, link: Link) {
    this.card = card
    this.#client = client
    this.#link = link
  }

  /** Reads the card. Rejects with `GATEWAY_REMOTE`. */
  static async open(options: RemoteAgentOptions) {
    checkOptions('RemoteAgent.open', options, remoteAgentRules)
    const { url, token, clock, fetch: ask = fetch, logger = silentLogger } = options
    const { origin } = new URL(url)
    const state = new RemoteState(origin, logger)
    // The error of `Headers` would show the token.
    if (/[^\t -\xff]/.test(token?.trimEnd() ?? ''))
      throw remoteError('its token has a character that HTTP does not allow')
    const exchange = async (input: Parameters<typeof fetch>[0], init?: RequestInit) => {
      const target = new URL(input instanceof Request ? input.url : input)
      if (target.origin !== origin)
        throw remoteError(`its card points to ${target.origin}, which is not the host of the card`)
      const headers = new Headers(init?.headers)
      if (token !== undefined) headers.set('authorization', `Bearer ${token}`)
      try {
        const response = await ask(target, { ...init, headers, redirect: 'error' })
        if (response.ok && response.body !== null && isStream(headers, response))
          return { answer: new Response(limitedEvents(response.body), response) }
        const text = await limitedText(response)
        return {
          answer: new Response(text, response),
          trouble: state.ofAnswer(response, text ?? ''),
        }
      } catch (cause) {
        if (cause instanceof GatewayError || init?.signal?.aborted) throw cause
        return { cause, trouble: state.ofError(cause) }
      }
    }
    const fetchImpl: typeof fetch = async (input, init) => {
      const { answer, trouble, cause } = await exchange(input, init)
      state.set(trouble)
      if (answer !== undefined && trouble === undefined) return answer
      throw remoteError(`${trouble?.says}; ${trouble?.mend}`, cause)
    }
    const base = url.endsWith('/') ? url : `${url}/`
    const look = async (signal: AbortSignal) =>
      (await exchange(new URL(AGENT_CARD_PATH, base), { signal })).trouble
    try {
      const card = await new DefaultAgentCardResolver({ fetchImpl }).resolve(base)
      const transports = [
        new JsonRpcTransportFactory({ fetchImpl }),
        new RestTransportFactory({ fetchImpl }),
      ]
      const client = await new ClientFactory({ transports }).createFromAgentCard(card)
      return new RemoteAgent(card, client, { clock, state, look })
    } catch (cause) {
      if (cause instanceof GatewayError) throw cause
      throw remoteError(`it cannot be used: ${describeError(cause)}`, cause)
    }
  }

  /** Whether the agent took the last call, or has answered `watch` since. */
  health(): HealthLine {
    return this.#link.state.health()
  }

  /** Keeps `health` true while there are no calls. Resolves when the signal aborts. */
  async watch(signal: AbortSignal): Promise<void> {
    const { clock, state, look } = this.#link
    while (!signal.aborted) {
      await sleep(clock, remoteWatchMs, signal).catch(() => {})
      if (signal.aborted) return
      const late = new AbortController()
      const stop = () => late.abort(new Error('no answer in time'))
      const timer = clock.setTimer(remoteWatchMs, stop)
      signal.addEventListener('abort', stop)
      const trouble = await look(late.signal).catch(() =>
        late.signal.aborted ? state.ofError(late.signal.reason) : undefined,
      )
      timer.cancel()
      signal.removeEventListener('abort', stop)
      if (!signal.aborted) state.setPresence(trouble)
    }
  }

  /**
   * Sends a text and waits for the result. Rejects with `GATEWAY_REMOTE` if there is none. To
   * continue, pass the last answer as the options. Aborting `signal` cancels the task.
   */
  async ask(
    text: string,
    options: Partial<RemoteAnswer> & { signal?: AbortSignal } = {},
  ): Promise<RemoteAnswer> {
    checkOptions('RemoteAgent.ask', options, {
      text: is.text,
      bytes: is.bytes,
      contextId: is.text,
      taskId: is.text,
      signal: is.signal,
    })
    const { contextId = '', taskId = '', signal } = options
    const message: Message = {
      messageId: randomUUID(),
      contextId,
      taskId,
      role: Role.ROLE_USER,
      parts: [textPart(text)],
      metadata: undefined,
      extensions: [],
      referenceTaskIds: [],
    }
    const isStreaming = this.card.capabilities?.streaming === true
    const parts = { client: this.#client, clock: this.#link.clock, isStreaming }
    try {
      const answer = await new RemoteTask(parts, message).run(signal)
      if (!('messageId' in answer)) return resultOf(answer)
      return { ...contentOf(answer.parts), contextId: answer.contextId, taskId: '' }
    } catch (cause) {
      if (cause instanceof GatewayError || signal?.aborted) throw cause
      throw remoteError(describeError(cause), cause)
    }
  }
}

/** The SDK would read any other answer whole, without a limit. */
function isStream(asked: Headers, { headers }: Response): boolean {
  const types = [asked.get('accept'), headers.get('content-type')]
  return types.every((type) => type?.startsWith('text/event-stream'))
}

function resultOf({ id, contextId, status, artifacts }: Task): RemoteAnswer {
  const told = status?.message?.parts ?? []
  const made = artifacts.flatMap(joinChunks)
  // Beside artifacts, the last message only comments on the state.
  if (status?.state === TaskState.TASK_STATE_COMPLETED) {
    const isMade = made.some(({ content }) => content?.value !== '')
    return { ...contentOf(isMade ? made : told), contextId, taskId: '' }
  }
  if (status?.state === TaskState.TASK_STATE_INPUT_REQUIRED)
    return { ...contentOf([...made, ...told]), contextId, taskId: id }
  const said = textOf(told)
  const state = taskStateToJSON(status?.state ?? 0)
    .replace('TASK_STATE_', '')
    .toLowerCase()
  throw remoteError(`its task is ${state}${said === '' ? '' : `: ${said.slice(0, 500)}`}`)
}

/** A file that is all of the answer needs no frame. */
function contentOf(parts: readonly Part[]): Pick<RemoteAnswer, 'text' | 'bytes'> {
  if (parts.some(({ content }) => content === undefined))
    throw remoteError('a part of its answer has none of text, raw, url and data')
  const [first] = parts
  if (parts.length > 1 || first?.content?.$case !== 'raw') return { text: textOf(parts) }
  const text = fileText(first)
  return text === undefined
    ? { text: textOf(parts), bytes: new Uint8Array(first.content.value) }
    : { text }
}
