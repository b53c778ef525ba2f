// Keeps a `Chat` of the AI SDK equal to the server's conversation. A transport alone cannot set a chat's messages, so
// this also drives its chat: it follows a turn that the chat has not begun by making it send, and answering that itself.

import type { AbstractChat, ChatTransport, UIMessage, UIMessageChunk } from 'ai'
import type { Change, ChatEvent, Snapshot } from '../protocol.ts'
import { ChatLink, type ChatServer, isRefusal } from './chat-link.ts'

type Sending = Parameters<ChatTransport<UIMessage>['sendMessages']>[0]
type DrivenChat = Pick<AbstractChat<UIMessage>, 'messages' | 'sendMessage' | 'stop'>

export class ConversationTransport implements ChatTransport<UIMessage> {
  readonly #link: ChatLink
  #chat: DrivenChat | undefined
  /** The ids of the messages that the server has. */
  #ids: string[] = []
  /** Messages that stay in the chat after their refusal, and must not be sent with the next. */
  readonly #refused = new Set<string | undefined>()
  /** The stream of the turn that runs. */
  #feed: ReadableStreamDefaultController<UIMessageChunk> | undefined
  /** Counts what may replace the chat's messages, so that only the last does. */
  #revision = 0
  /** Set while this ends the chat's request, which is no stop of the user. */
  #isInterrupting = false
  #isClosed = false

  constructor(server: ChatServer, id: string) {
    this.#link = new ChatLink(server, id, {
      take: (event) => this.#take(event),
      refused: (error) => {
        this.#feed?.error(forUser(error))
        this.#feed = undefined
      },
    })
  }

  /** Resolves when the chat has its history. */
  async drive(chat: DrivenChat): Promise<void> {
    this.#chat = chat
    await new Promise((resolve, reject) => {
      this.#link.ask(undefined, { resolve: (snapshot) => resolve(this.#show(snapshot)), reject })
    }).catch((error: unknown) => {
      this.close()
      throw error
    })
  }

  async sendMessages(sending: Sending): Promise<ReadableStream<UIMessageChunk>> {
    const { abortSignal: signal, metadata, messages } = sending
    if (this.#isClosed) throw new Error('this chat is closed; open it again')
    signal?.throwIfAborted()
    if (metadata instanceof ReadableStream) {
      signal?.addEventListener('abort', () => this.#isInterrupting || this.#stopTurn())
      return metadata
    }
    const { promise, resolve, reject } = Promise.withResolvers<ReadableStream<UIMessageChunk>>()
    let isStopped = false
    signal?.addEventListener('abort', () => {
      reject(signal.reason)
      isStopped = !this.#isInterrupting
      // A turn that is being sent is stopped when it has an id.
      if (isStopped && !this.#link.isAsking) this.#stopTurn()
    })
    this.#revision += 1
    this.#link.ask(this.#changeOf(sending), {
      resolve: (snapshot) => {
        if (isStopped) return this.#stopTurn()
        const isAsSent = idsOf(snapshot.messages).join() === idsOf(messages).join()
        if (isAsSent && snapshot.state === 'running') resolve(this.#begin(snapshot))
        else void this.#show(snapshot)
      },
      reject: (error) => {
        if (isRefusal(error)) this.#refused.add(messages.at(-1)?.id)
        reject(forUser(error))
      },
    })
    return await promise
  }

  /** A turn that runs is followed without being asked for. */
  async reconnectToStream(): Promise<null> {
    return null
  }

  /** A turn that runs goes on. */
  close(): void {
    this.#isClosed = true
    this.#revision += 1
    this.#link.close()
  }

  #changeOf({ messages, body }: Sending): Change {
    const turn = this.#link.seen?.turn
    const last = messages.at(-1)
    if (last?.role === 'assistant') return { kind: 'continue', turn, answer: last, body }
    // A greeting that only the page has is no part of the conversation.
    const known = messages.slice(0, -1).filter(({ id }) => this.#ids.includes(id))
    const after = known.at(-1)?.id
    const added = messages
      .slice(messages.findIndex(({ id }) => id === after) + 1)
      .filter((one) => one.role === 'user' && (one === last || !this.#refused.has(one.id)))
    if (after === this.#ids.at(-1)) return { kind: 'append', messages: added, body }
    return { kind: 'replace', turn, after, messages: added, body }
  }

  #stopTurn(): void {
    if (this.#isClosed) return
    this.#link.ask(
      { kind: 'stop', turn: this.#link.seen?.turn },
      { resolve: (snapshot) => void this.#show(snapshot), reject: () => {} },
    )
  }

  #take(event: ChatEvent): void {
    if (event.kind === 'snapshot') void this.#show(event)
    else if (event.kind === 'end') {
      this.#feed?.close()
      this.#feed = undefined
    } else
      for (const chunk of event.chunks) {
        if (chunk.type === 'start' && chunk.messageId && chunk.messageId !== this.#ids.at(-1))
          this.#ids.push(chunk.messageId)
        this.#feed?.enqueue(chunk)
      }
  }

  /** Returns the stream of the snapshot's turn. */
  #begin({ messages, state }: Snapshot): ReadableStream<UIMessageChunk> {
    let own: ReadableStreamDefaultController<UIMessageChunk> | undefined
    this.#ids = idsOf(messages)
    return new ReadableStream({
      start: (controller) => {
        own = controller
        this.#feed = controller
        // The cause may tell of the server, so it stays there.
        if (state === 'failed')
          controller.enqueue({ type: 'error', errorText: 'An error occurred.' })
      },
      cancel: () => {
        if (this.#feed === own) this.#feed = undefined
      },
    })
  }

  async #show(snapshot: Snapshot): Promise<void> {
    const chat = this.#chat as DrivenChat
    const stream = this.#begin(snapshot)
    const revision = ++this.#revision
    this.#isInterrupting = true
    const stopping = chat.stop()
    this.#isInterrupting = false
    await stopping
    if (revision !== this.#revision) return
    chat.messages = snapshot.messages
    if (snapshot.state !== 'ended') void chat.sendMessage(undefined, { metadata: stream })
  }
}

/** A page shows the message, so that of a refusal is only what the server has said. */
function forUser(error: unknown): unknown {
  const { code, cause } = Object(error)
  const said = code === 'FABRIC_HANDLER_REFUSED' && cause?.remoteMessage
  return said ? new Error(said, { cause: error }) : error
}

function idsOf(messages: readonly UIMessage[]): string[] {
  return messages.map(({ id }) => id)
}
