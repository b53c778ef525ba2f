// What a page and its chat server say to each other. The server holds the conversation: a page sends only
// its own messages and decisions, and gets each change, whoever has made it.

import { utf8Encode } from '@myelin/base'
import { jsonType, type MessageTypes } from '@myelin/wire'
import type { UIMessage, UIMessageChunk } from 'ai'

export const chatType = 'myelin-chat'

/** A turn is one answer with the messages that lead to it. Its id is that of its job. */
export type Change =
  /** Adds messages of the user. If the conversation has the first of them, this is a repetition. */
  | { readonly kind: 'append'; readonly messages: readonly UIMessage[]; readonly body?: unknown }
  /** Puts messages of the user in place of all that follow the message `after`, or of all. */
  | {
      readonly kind: 'replace'
      readonly turn: string | undefined
      readonly after: string | undefined
      readonly messages: readonly UIMessage[]
      readonly body?: unknown
    }
  /** Goes on with the last answer. Of the page's copy, only approvals and the results of its own tools count. */
  | {
      readonly kind: 'continue'
      readonly turn: string | undefined
      readonly answer: UIMessage
      readonly body?: unknown
    }
  | { readonly kind: 'stop'; readonly turn: string | undefined }

/** The run of a turn's handler, and the number of its chunks that a page has. */
export type Cursor = readonly [fence: number, count: number]

/** How far a page has followed. */
export interface Seen {
  readonly turn: string | undefined
  readonly cursor?: Cursor | undefined
  readonly isEnded: boolean
}

export type ChatRequest =
  /** It is answered with events until the caller leaves. They begin with a snapshot, unless `seen` is of the last turn. */
  | {
      readonly call: 'watch'
      readonly chat: string
      readonly change?: Change | undefined
      readonly seen?: Seen | undefined
    }
  | { readonly call: 'list' }
  | { readonly call: 'delete'; readonly chat: string }

/** While a turn runs, `messages` lacks its answer, whose chunks follow from the first. */
export interface Snapshot {
  readonly kind: 'snapshot'
  readonly turn: string | undefined
  readonly state: 'running' | 'ended' | 'failed'
  readonly messages: UIMessage[]
}

export type ChatEvent =
  | Snapshot
  | { readonly kind: 'chunks'; readonly chunks: readonly UIMessageChunk[]; readonly cursor: Cursor }
  /** The answer is whole. A turn that ends in another way, or begins again, gives a snapshot. */
  | { readonly kind: 'end' }

export interface ChatSummary {
  readonly id: string
  /** The beginning of its first message. */
  readonly title: string
  /** When its last turn began, as Unix time in ms. */
  readonly updatedMs: number
}

/** Values change as they do over the AI SDK's HTTP transport, which the strict JSON of Myelin would refuse. */
export function registerChatType(types: MessageTypes): void {
  if (types.get(chatType) !== undefined) return
  const encode = (value: unknown): Uint8Array => utf8Encode(JSON.stringify(value))
  types.register({ ...jsonType({ name: chatType }), encode })
}
