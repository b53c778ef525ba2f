// The calls with which a page opens, lists and deletes the conversations of its user.

import type { AbstractChat, ChatInit, UIMessage } from 'ai'
import { type ChatRequest, type ChatSummary, chatType, registerChatType } from '../protocol.ts'
import type { ChatServer } from './chat-link.ts'
import { ConversationTransport } from './chat-transport.ts'

/** The other options are those of the AI SDK's `Chat`. */
export interface OpenChatOptions<Message extends UIMessage>
  extends ChatServer,
    Omit<ChatInit<Message>, 'id' | 'messages' | 'transport'> {
  /** Names the conversation among those of the user; `main` by default. */
  readonly id?: string | undefined
}

/**
 * Opens a conversation as a `Chat` of your framework, for `useChat({ chat })`. It has its history, follows the answers of
 * other tabs, and goes on after a reload or a sleep. `stop` ends an answer at the server, and `dispose` only leaves it.
 *
 * It rejects if the server refuses, or has not answered in 30 s.
 *
 * @example
 * const chat = await openChat(Chat, { agent, at: await agent.visit('/myelin') })
 */
export async function openChat<Message extends UIMessage, Chat extends AbstractChat<Message>>(
  Chat: new (init: ChatInit<Message>) => Chat,
  { agent, at, id = 'main', ...init }: OpenChatOptions<Message>,
): Promise<Chat> {
  registerChatType(agent.types)
  const transport = new ConversationTransport({ agent, at }, id)
  const sendAutomaticallyWhen: ChatInit<Message>['sendAutomaticallyWhen'] = (state) =>
    isDecided(state) || (init.sendAutomaticallyWhen?.(state) ?? false)
  const chat = new Chat({ ...init, id, transport, sendAutomaticallyWhen })
  chat.dispose = async () => {
    transport.close()
    await chat.stop()
  }
  await transport.drive(chat as unknown as AbstractChat<UIMessage>)
  return chat
}

/**
 * Returns the conversations of the user, the latest first.
 *
 * It rejects as `request` does.
 *
 * @example
 * for (const { id, title } of await listChats({ agent, at })) console.log(id, title)
 */
export async function listChats(server: ChatServer): Promise<ChatSummary[]> {
  return (await ask(server, { call: 'list' })) as ChatSummary[]
}

/**
 * Deletes a conversation of the user, and stops its answer.
 *
 * It rejects as `request` does.
 *
 * @example
 * await deleteChat({ agent, at, id: 'main' })
 */
export async function deleteChat(options: ChatServer & { readonly id: string }): Promise<void> {
  await ask(options, { call: 'delete', chat: options.id })
}

async function ask({ agent, at }: ChatServer, request: ChatRequest): Promise<unknown> {
  registerChatType(agent.types)
  return (await agent.request(at, chatType, request)).payload
}

/** Whether the answer ends with calls that all have an approval or a result. The server goes on if the page has given one. */
function isDecided({ messages }: { readonly messages: readonly UIMessage[] }): boolean {
  const parts = messages.at(-1)?.parts ?? []
  const states = parts
    .slice(parts.findLastIndex(({ type }) => type === 'step-start') + 1)
    .flatMap((part) => ('toolCallId' in part && !part.providerExecuted ? part.state : []))
  return states.length > 0 && states.every((state) => /^output-|^approval-responded$/.test(state))
}
