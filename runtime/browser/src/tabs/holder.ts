// The agent as one tab has it while one tab holds the home: directly if that is the same tab, and otherwise by a link.

import type {
  Fabric,
  HandlerInput,
  Messaging,
  PublicationHandler,
  SubscribeOptions,
  Subscription,
} from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { ReaderOptions, TakenMail } from '@myelin/mail'
import type { MessageType } from '@myelin/wire'
import type { PageMembers, PageServices } from '../own-members.ts'
import type { Login } from '../visiting.ts'

type Sending = 'send' | 'sendMany' | 'request' | 'requestStream' | 'broadcast' | 'handleStream'
type Connecting = 'stream' | 'connect' | 'disconnect' | 'peers' | 'stats' | 'trust' | 'join'
type Sessions = 'keep' | 'ping' | 'flush' | 'watch' | 'learn'

/** A registry needs no more of another tab's type than this, because payloads cross as bytes. */
export type LentType = Pick<MessageType, 'name' | 'id' | 'capabilities'> & {
  readonly hasResource: boolean
}

export interface Inbox extends Disposable {
  /** Does not wait for mail. */
  take(): Promise<TakenMail | undefined>
}

/** Its functions need no `this`. */
export interface Holder
  extends Pick<Messaging, Sending>,
    Pick<PageMembers, 'id' | 'name' | Connecting>,
    Pick<PageMembers['sessions'], Sessions>,
    PageServices {
  /** Aborts when this tab has lost this holder. */
  readonly ended: AbortSignal
  /** Only in the tab that holds the home. */
  readonly fabric?: Fabric
  readonly sendMail: Messaging['mail']['send']
  readonly publish: Messaging['topics']['publish']
  /** `cursor` is given for mail. */
  handle(type: string, handler: (input: HandlerInput, cursor?: number) => unknown): Disposable
  subscribe(
    topic: string,
    handler: PublicationHandler<unknown>,
    options?: SubscribeOptions,
  ): Subscription
  /** Calls `wake` whenever there may be mail to take. */
  inbox(options: ReaderOptions | undefined, wake: () => void): Inbox
  /** Acknowledges a mail, also one that an earlier holder has delivered. */
  ack(cursor: number): Promise<unknown>
  visit(login: Login): Promise<AgentId>
  lend(type: LentType): void
}
