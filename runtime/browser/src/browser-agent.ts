// An agent in a page, with the names that an agent of Node.js has for the same things.

import { checkOptions } from '@myelin/base/options'
import {
  type Agent,
  type AgentMail,
  type AgentSessions,
  type AgentStats,
  type AgentTopics,
  type CloseOptions,
  closeRules,
} from '@myelin/fabric'
import type { AgentId, TrustStore } from '@myelin/identity'
import { forgetPeer, rememberedPeers } from './home/joined-peers.ts'
import { type JoinOptions, join } from './joining.ts'
import { type Login, type VisitingParts, visit } from './visiting.ts'

export interface BrowserAgentParts extends VisitingParts {
  /** Ends the fabric and everything below it. */
  close(options: CloseOptions): Promise<void>
}

/** An agent in a page. `createAgent` makes one. */
export class BrowserAgent implements AsyncDisposable {
  /** Sends a message. Resolves when the session has taken it, or when the peer has handled it if `delivery` says so. */
  readonly send: Agent['send']
  /** Sends several messages of one type in order, faster than with as many calls of `send`. */
  readonly sendMany: Agent['sendMany']
  /** Sends a request and resolves to its answer. Waits 60 seconds by default. */
  readonly request: Agent['request']
  /** Sends a request and gives you the values that its handler yields, for `for await`. */
  readonly requestStream: Agent['requestStream']
  /** Opens a stream to a peer. */
  readonly stream: Agent['stream']
  /** Sends a message to all connected peers that may receive its type. */
  readonly broadcast: Agent['broadcast']
  /** Handles messages and requests of a type. The handler of `*` gets what no other handler takes. */
  readonly handle: Agent['handle']
  /** Handles the streams that peers open for a type. */
  readonly handleStream: Agent['handleStream']
  /** Reads the messages of a type with `for await`, instead of handling them. */
  readonly messages: Agent['messages']
  /** Opens a session with a peer, if there is none. */
  readonly connect: Agent['connect']
  /** Closes all sessions with a peer. */
  readonly disconnect: Agent['disconnect']
  /** The peers that have an open session. */
  readonly peers: Agent['peers']
  /** Durable mail. Without a home, it is lost with the page. */
  readonly mail: AgentMail
  readonly topics: AgentTopics
  readonly sessions: AgentSessions
  /** The agents that may connect, and their roles. */
  readonly trust: TrustStore
  readonly #parts: BrowserAgentParts
  /** The peers to which the agent stays connected. */
  readonly #kept = new Map<AgentId, Disposable>()
  readonly #closed = new AbortController()
  #closing: Promise<void> | undefined

  constructor(parts: BrowserAgentParts) {
    const { fabric, trust } = parts
    this.#parts = parts
    this.trust = trust
    this.send = fabric.send.bind(fabric) as Agent['send']
    this.sendMany = fabric.sendMany.bind(fabric)
    this.request = fabric.request.bind(fabric) as Agent['request']
    this.requestStream = fabric.requestStream.bind(fabric)
    this.stream = fabric.stream.bind(fabric)
    this.broadcast = fabric.broadcast.bind(fabric)
    this.handle = fabric.handle.bind(fabric)
    this.handleStream = fabric.handleStream.bind(fabric)
    this.messages = fabric.messages.bind(fabric)
    this.connect = fabric.connect.bind(fabric)
    this.disconnect = fabric.disconnect.bind(fabric)
    this.peers = fabric.peers.bind(fabric)
    this.mail = { ...fabric.mail }
    this.topics = { ...fabric.topics }
    this.sessions = fabric.sessions
    trust.watch((peer) => this.#trustChanged(peer))
  }

  get id(): AgentId {
    return this.#parts.fabric.id
  }

  get name(): string {
    return this.#parts.fabric.name
  }

  /** The registry of message types. Register your own types before you use them. */
  get types(): Agent['types'] {
    return this.#parts.fabric.types
  }

  stats(): AgentStats {
    return this.#parts.fabric.stats()
  }

  /**
   * Joins the swarm of an agent that has issued a token, or a link that ends in `#` and the token.
   * From then on this agent stays connected to it, because no agent can call a page. Throws
   * `BROWSER_JOIN` for a token that cannot be used.
   */
  async join(token: string, options?: JoinOptions): Promise<AgentId> {
    const issuer = await join(this.#parts, token, options)
    this.#keep(issuer)
    return issuer
  }

  /**
   * Connects to the agent of this site as its logged-in user, and stays connected while the site gives tokens.
   * Throws `BROWSER_JOIN` if it gives none.
   */
  async visit(login: Login): Promise<AgentId> {
    const site = await visit(this.#parts, login, this.#closed.signal)
    this.#keep(site)
    return site
  }

  /** Calls the agents that this one has joined earlier, and stays connected to them. */
  async rejoin(): Promise<void> {
    const { fabric, store, trust } = this.#parts
    for (const peer of await rememberedPeers(store)) {
      if (trust.get(peer.agent) === undefined) continue
      fabric.learn(peer)
      this.#keep(peer.agent)
    }
  }

  /** Lets handlers end, closes all sessions, and gives the home free for another tab. */
  close(options: CloseOptions = {}): Promise<void> {
    checkOptions('close', options, closeRules)
    this.#closed.abort()
    this.#closing ??= this.#parts.close(options)
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #keep(peer: AgentId): void {
    if (!this.#kept.has(peer)) this.#kept.set(peer, this.#parts.fabric.keep(peer))
  }

  /** An open session has the roles that the peer had at its beginning, so it ends. */
  #trustChanged(peer: AgentId): void {
    const { fabric, store, trust, judge } = this.#parts
    const entry = trust.get(peer)
    const unstored = judge.unstored.get(peer)
    judge.unstored.delete(peer)
    // A join has stored the trust with which its session has begun.
    if (entry !== undefined && entry.roles === unstored?.roles) return
    if (entry === undefined) {
      this.#kept.get(peer)?.[Symbol.dispose]()
      this.#kept.delete(peer)
      void forgetPeer(store, peer).catch(() => {})
    }
    void fabric.disconnect(peer).catch(() => {})
  }
}
