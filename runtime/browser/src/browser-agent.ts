// An agent in a page, with the names that an agent of Node.js has for the same things.

import { checkOptions } from '@myelin/base/options'
import {
  type Agent,
  type AgentSessions,
  type AgentStats,
  type CloseOptions,
  type ContractCalls,
  type ContractHandle,
  closeRules,
  type MailWithContracts,
  type TopicsWithContracts,
  withContracts,
} from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { JoinOptions } from './joining.ts'
import type { PageMembers, PageTrust } from './own-members.ts'
import type { Login } from './visiting.ts'

/** An agent in a page. `createAgent` makes one. */
export class BrowserAgent implements AsyncDisposable {
  /** Sends a message. Resolves when the session has taken it, or when the peer has handled it if `delivery` says so. */
  readonly send: ContractCalls['send'] & Agent['send']
  /** Sends several messages of one type in order, faster than with as many calls of `send`. */
  readonly sendMany: ContractCalls['sendMany'] & Agent['sendMany']
  /** Sends a request and resolves to its answer. Waits 60 seconds by default. */
  readonly request: ContractCalls['request'] & Agent['request']
  /** Sends a request and gives you the values that its handler yields, for `for await`. */
  readonly requestStream: ContractCalls['requestStream'] & Agent['requestStream']
  /** Opens a stream to a peer. */
  readonly stream: Agent['stream']
  /** Sends a message to all connected peers that may receive its type. */
  readonly broadcast: ContractCalls['broadcast'] & Agent['broadcast']
  /** Handles messages and requests of a type. The handler of `*` gets what no other handler takes. */
  readonly handle: ContractHandle & Agent['handle']
  /** Handles the streams that peers open for a type. */
  readonly handleStream: Agent['handleStream']
  /** Reads the messages of a type with `for await`, instead of handling them. */
  readonly messages: ContractCalls['messages'] & Agent['messages']
  /** Opens a session with a peer, if there is none. */
  readonly connect: Agent['connect']
  /** Closes all sessions with a peer. */
  readonly disconnect: Agent['disconnect']
  /** The peers that have an open session. */
  readonly peers: Agent['peers']
  /** Durable mail. Without a home, it is lost with the page. */
  readonly mail: MailWithContracts
  readonly topics: TopicsWithContracts
  readonly sessions: AgentSessions
  /** The agents that may connect, and their roles. */
  readonly trust: PageTrust
  readonly #members: PageMembers
  #closing: Promise<void> | undefined

  constructor(inner: PageMembers) {
    const members = withContracts(inner, inner.types, inner.closeSignal)
    this.#members = inner
    this.trust = members.trust
    this.send = members.send
    this.sendMany = members.sendMany
    this.request = members.request
    this.requestStream = members.requestStream
    this.stream = members.stream
    this.broadcast = members.broadcast
    this.handle = members.handle
    this.handleStream = members.handleStream
    this.messages = members.messages
    this.connect = members.connect
    this.disconnect = members.disconnect
    this.peers = members.peers
    this.mail = members.mail
    this.topics = members.topics
    this.sessions = members.sessions
  }

  get id(): AgentId {
    return this.#members.id
  }

  get name(): string {
    return this.#members.name
  }

  /** The registry of message types. Register your own types before you use them. */
  get types(): Agent['types'] {
    return this.#members.types
  }

  stats(): AgentStats {
    return this.#members.stats()
  }

  /**
   * Joins the swarm of an agent that has issued a token, or a link that ends in `#` and the token.
   * From then on this agent stays connected to it, because no agent can call a page. Throws
   * `BROWSER_JOIN` for a token that cannot be used.
   */
  join(token: string, options?: JoinOptions): Promise<AgentId> {
    return this.#members.join(token, options)
  }

  /**
   * Connects to the agent of this site as its logged-in user, and stays connected while the site gives tokens.
   * Throws `BROWSER_JOIN` if it gives none.
   */
  visit(login: Login): Promise<AgentId> {
    return this.#members.visit(login)
  }

  /** Lets handlers end, and closes all sessions. If other tabs have the same home, the agent goes on there. */
  close(options: CloseOptions = {}): Promise<void> {
    checkOptions('close', options, closeRules)
    this.#closing ??= this.#members.close(options)
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
