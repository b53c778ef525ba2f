// The members by which a program sends and receives. An agent builds them once, from the inside out: the fabric or the
// door, then local programs, contracts and spans. Each of these layers takes such members, and returns new ones.

import type { PeerTarget } from '@myelin/connections'
import type { AgentId } from '@myelin/identity'
import type { MessageReader, TakenMail } from '@myelin/mail'
import type { SessionStream } from '@myelin/session'
import type { HandlerInput, Received } from './messages/message.ts'
import type { Publication } from './topics/ports.ts'

/** A layer passes payloads and options on as they are, so these types leave them open. `Type` names a message type. */
export interface Messaging<Type = string> {
  send(to: PeerTarget, type: Type, payload: unknown, options?: object): Promise<unknown>
  sendMany(
    to: PeerTarget,
    type: Type,
    payloads: readonly unknown[],
    options?: object,
  ): Promise<void>
  request(to: PeerTarget, type: Type, payload: unknown, options?: object): Promise<Received>
  requestStream(
    to: PeerTarget,
    type: Type,
    payload: unknown,
    options?: object,
  ): AsyncIterableIterator<Received>
  broadcast(type: Type, payload: unknown, options?: object): Promise<unknown>
  handle(type: Type, handler: (message: HandlerInput) => unknown, options?: object): Disposable
  handleStream(type: string, handler: StreamHandler): Disposable
  messages(type: Type): AsyncIterableIterator<HandlerInput>
  readonly mail: {
    send(to: PeerTarget, type: Type, payload: unknown, options?: object): Promise<unknown>
    inbox(options?: { readonly types?: readonly Type[] | undefined }): MessageReader<TakenMail>
  }
  readonly topics: {
    publish(topic: string, payload: unknown, options?: WithType<Type>): Promise<unknown>
    subscribe(
      topic: string,
      use?: Subscriber | WithType<Type>,
      options?: WithType<Type>,
    ): Disposable
  }
}

/** The same for a mesh. That of an attached program lacks the last two. */
export interface MeshMessaging<Type = string> {
  anycast(topic: string, type: Type, payload: unknown, options?: object): Promise<Received>
  anycastStream(
    topic: string,
    type: Type,
    payload: unknown,
    options?: object,
  ): AsyncIterableIterator<Received>
  serve(topic: string, type: Type, handler: (message: HandlerInput) => unknown): Disposable
  publish(topic: string, payload: unknown, type?: Type): Promise<number>
  subscribe(topic: string, use?: Subscriber | WithType<Type>, options?: WithType<Type>): Disposable
  broadcast?(type: Type, payload: unknown): Promise<number>
  multicast?(to: readonly PeerTarget[], type: Type, payload: unknown): Promise<unknown>
}

export type StreamHandler = (stream: SessionStream, from: AgentId) => unknown
export type Subscriber = (publication: Publication) => unknown
export type WithType<Type> = object & { readonly type?: Type | undefined }
