// Puts the parts of an A2A server together: tasks, push notifications, one service for each agent,
// and HTTP.

import { lookup } from 'node:dns/promises'
import type { IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { type Clock, type Logger, utf8Encode } from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { bearerOf, generateToken } from '@myelin/command/owner-token'
import { equalConstantTime } from '@myelin/crypto'
import type { Agent } from '@myelin/fabric'
import type { HttpRules } from '@myelin/transport/http'
import { agentCard, type CardParts } from './agent-card.ts'
import { CardKey } from './card-key.ts'
import { type AgentsServerOptions, keysPath, serveAgents } from './http-server.ts'
import { A2aService } from './service.ts'
import { answerSessions, sessionInterface } from './session-binding.ts'
import { TaskBook } from './tasks/task-book.ts'
import { TaskDatabase } from './tasks/task-database.ts'
import type { A2aWorker } from './turn.ts'
import { PushHooks } from './webhooks/push-hooks.ts'
import type { HookRules } from './webhooks/webhook-address.ts'
import { hookPoster } from './webhooks/webhook-post.ts'

export interface OfferedAgent {
  /** The first part of its path. The agent with an empty one is at the root. */
  readonly path: string
  readonly card: Omit<CardParts, 'url'>
  readonly worker: A2aWorker
  /** What clients may see that have proved who they are. */
  readonly extendedCard?: (caller: string) => Omit<CardParts, 'url'>
}

export interface A2aServerOptions
  extends Pick<AgentsServerOptions, 'host' | 'port' | 'names' | 'tls'> {
  readonly agents: readonly OfferedAgent[]
  readonly clock: Clock
  readonly logger: Logger
  /** The folder for the tasks and the key of the cards. Without it, they end with the process. */
  readonly home?: string | undefined
  /** The address under which others reach the server, if it is behind a proxy. */
  readonly publicUrl?: string | undefined
  /** Names a client that lacks the server's `token`. Undefined refuses it, which is the default. */
  readonly callerOf?: (request: IncomingMessage) => string | undefined
  /** Offers the agents in the sessions of this one, too, under a binding of its own. */
  readonly sessions?: Pick<Agent, 'id' | 'handleStream'> | undefined
  /** Where push notifications may go; nowhere inside by default. */
  readonly hooks?: Partial<HookRules> | undefined
  /** The proxy and the TLS rules for push notifications. */
  readonly http?: HttpRules | undefined
  /** Gets the tasks before the server answers. */
  readonly begin?: ((book: TaskBook) => void | Promise<void>) | undefined
}

export interface A2aHttpServer extends AsyncDisposable {
  readonly url: string
  /** The client `local` sends it as `Authorization: Bearer TOKEN`. It is new at each start. */
  readonly token: string
}

const a2aServerRules: OptionRules<A2aServerOptions> = {
  agents: is.list,
  clock: is.object,
  logger: is.object,
  home: is.text,
  publicUrl: is.text,
  callerOf: is.callback,
  sessions: is.object,
  hooks: is.object,
  http: is.object,
  begin: is.callback,
  host: is.text,
  port: is.number,
  names: is.list,
  tls: is.object,
}

/** Resolves when the server answers. */
export async function serveA2a(options: A2aServerOptions): Promise<A2aHttpServer> {
  checkOptions('serveA2a', options, a2aServerRules)
  const { agents, clock, logger, home, publicUrl, sessions, begin } = options
  const token = generateToken()
  const callerOf = (request: IncomingMessage): string | undefined =>
    equalConstantTime(utf8Encode(bearerOf(request.headers.authorization)), utf8Encode(token))
      ? 'local'
      : options.callerOf?.(request)
  await using open = new AsyncDisposableStack()
  const pathOf = (name: string) => home && join(home, name)
  const database = open.use(new TaskDatabase(pathOf('a2a.sqlite'), logger))
  const book = open.use(new TaskBook(database, clock))
  const key = CardKey.open(pathOf('a2a-card-key.pem'))
  const rules = { resolve: resolveHost, allowed: [], ...options.hooks }
  const hooks = open.use(new PushHooks({ book, logger, rules, post: hookPoster(options.http) }))
  await begin?.(book)
  const service = async ({ path, card, worker, extendedCard }: OfferedAgent, url: string) => {
    const base = publicUrl ?? url
    const own = path === '' ? base : `${base}/${encodeURIComponent(path)}`
    const keysUrl = `${base}${keysPath}`
    const others = sessions && [sessionInterface(sessions.id, path)]
    const make = (parts: Omit<CardParts, 'url'>) =>
      key.signCard(agentCard({ ...parts, url: own, interfaces: others }), keysUrl)
    const parts = { name: path, card: await make(card), worker, book, logger, hooks, key }
    const extended = extendedCard && ((caller: string) => make(extendedCard(caller)))
    return [path, new A2aService({ ...parts, extendedCard: extended })] as const
  }
  const services = async (url: string) => {
    const all = new Map(await Promise.all(agents.map((agent) => service(agent, url))))
    for (const one of all.values()) await one.resume()
    if (sessions !== undefined) open.use(answerSessions(sessions, all))
    return all
  }
  const { host, port, names, tls } = options
  const http = {
    host,
    port,
    names,
    tls,
    callerOf,
    agents: services,
    keys: [key.jwk],
    clock,
    logger,
  }
  const served = open.use(await serveAgents(http))
  const opened = open.move()
  return { url: publicUrl ?? served.url, token, [Symbol.asyncDispose]: () => opened.disposeAsync() }
}

async function resolveHost(host: string): Promise<readonly string[]> {
  return (await lookup(host, { all: true })).map(({ address }) => address)
}
