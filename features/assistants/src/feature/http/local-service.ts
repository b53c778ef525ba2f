// The HTTP server of a running agent for this machine: MCP over HTTP, and the routes that other
// features mount. It is loaded and started when it is first needed. It starts with the agent if the
// settings name a port, or if assistants have tokens for it.

import { describeError } from '@myelin/base'
import { type CallBasics, type FeatureHost, NodeError } from '@myelin/feature'
import { requireAssistantName } from '../../address.ts'
import type { AgentAssistants } from '../machine/agent-assistants.ts'
import { networkView } from '../mcp/network-view.ts'
import type { LocalRoutes, LocalServer } from './local-server.ts'
import type { McpRoutes } from './mcp-routes.ts'
import type { McpToken, McpTokens } from './mcp-tokens.ts'

export interface LocalServiceDaemon {
  /** The version of Myelin. */
  version(): string
  /** The control methods of the agent, in this process. Events are kept from this call on. */
  openControl(): Pick<CallBasics, 'callMethod'> & Disposable
}

export interface LocalServiceParts {
  readonly host: FeatureHost<{ readonly http: { readonly port: number } }>
  readonly slot: { open(): Promise<AgentAssistants> }
  readonly daemon: LocalServiceDaemon
}

/** Opens routes for as long as the server runs. */
export type OpenRoutes = () => Promise<LocalRoutes & Disposable>

interface Opened {
  readonly server: LocalServer
  readonly routes: LocalRoutes[]
  readonly mcp: McpRoutes
  readonly tokens: McpTokens
  readonly resources: AsyncDisposableStack
}

/** Clients of MCP have the port in their settings, so it should not change. */
const usualPort = 7435
const tokensName = 'mcp-tokens.json'

export class LocalService implements AsyncDisposable {
  readonly #parts: LocalServiceParts
  readonly #mounted: OpenRoutes[] = []
  #opened: Promise<Opened> | undefined

  private constructor(parts: LocalServiceParts) {
    this.#parts = parts
  }

  /** Starts the server if it is needed from the start. Throws `NODE_CONFIGURATION` if its port is taken. */
  static async start(parts: LocalServiceParts): Promise<LocalService> {
    const { settings, home } = parts.host
    const service = new LocalService(parts)
    if (settings.http.port !== 0 || (await home.store.get(tokensName))) await service.#open()
    return service
  }

  /** Adds routes to the server, without starting it. Call it in `serve`, before any control method runs. */
  async mount(open: OpenRoutes): Promise<void> {
    this.#mounted.push(open)
    const opened = await this.#opened
    opened?.routes.push(opened.resources.use(await open()))
  }

  /** Starts the server if necessary. */
  async url(): Promise<string> {
    return (await this.#open()).server.url
  }

  async tokens(): Promise<readonly Omit<McpToken, 'hash'>[]> {
    const { tokens } = await this.#open()
    return tokens.list().map(({ hash: _, ...shown }) => shown)
  }

  async createToken({
    name: wanted,
    client = 'mcp',
    project = '',
  }: {
    name: string
    client?: string | undefined
    project?: string | undefined
  }) {
    const name = requireAssistantName(wanted)
    const { server, tokens, mcp } = await this.#open()
    const old = tokens.list().find((one) => one.name === name)
    const token = await tokens.issue({ name, client, project }, server.port)
    if (old !== undefined) await mcp.leave(old.hash)
    return { name, url: `${server.url}/mcp`, token }
  }

  async removeToken(name: string): Promise<boolean> {
    const { tokens, mcp } = await this.#open()
    const old = tokens.list().find((one) => one.name === name)
    if (old === undefined) return false
    await tokens.remove(name)
    await mcp.leave(old.hash)
    return true
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const opened = await this.#opened?.catch(() => undefined)
    await opened?.resources.disposeAsync()
  }

  #open(): Promise<Opened> {
    this.#opened ??= this.#serve().catch((error) => {
      // The next call tries again.
      this.#opened = undefined
      throw error
    })
    return this.#opened
  }

  async #serve(): Promise<Opened> {
    const { host, slot, daemon } = this.#parts
    const { clock, logger, home, random } = host
    const [{ McpTokens }, { mcpRoutes }] = await Promise.all([
      import('./mcp-tokens.ts'),
      import('./mcp-routes.ts'),
    ])
    await using resources = new AsyncDisposableStack()
    const tokens = await McpTokens.open({ store: home.store, name: tokensName, clock, random })
    const mcp = mcpRoutes({
      version: daemon.version(),
      tokens,
      join: async (newcomer) => await (await slot.open()).join(newcomer),
      network: networkView(resources.use(daemon.openControl())),
      clock,
      logger,
    })
    const routes: LocalRoutes[] = [resources.use(mcp)]
    for (const open of this.#mounted) routes.push(resources.use(await open()))
    const server = resources.use(await this.#listen(routes, tokens.port))
    logger.log('info', 'dashboard-served', { url: server.url })
    return { server, routes, mcp, tokens, resources: resources.move() }
  }

  /** Without a setting, the port is the one that clients know, the usual one, or any that is free. */
  async #listen(routes: readonly LocalRoutes[], known: number): Promise<LocalServer> {
    const { settings, logger } = this.#parts.host
    const { serveLocally } = await import('./local-server.ts')
    const wanted = settings.http.port
    const port = wanted || known || usualPort
    try {
      return await serveLocally({ port, routes, logger })
    } catch (cause) {
      const reason = describeError(cause)
      if (wanted === 0) {
        if (known !== 0) logger.log('warn', 'mcp-port-taken', { port, reason })
        return await serveLocally({ port: 0, routes, logger })
      }
      const message = `cannot serve the dashboard on port ${port} (${reason}); choose another http.port`
      throw new NodeError('NODE_CONFIGURATION', message, { cause, kind: 'usage' })
    }
  }
}
