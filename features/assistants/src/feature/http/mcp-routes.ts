// MCP over Streamable HTTP, for clients that cannot start a program. Each assistant has a token. Both
// revisions of the protocol are stateless here: every request is served by a server of its own.

import type { ServerResponse } from 'node:http'
import { createMcpHandler } from '@modelcontextprotocol/server'
import { type Clock, describeError, isJsonTooDeep, jsonDepthMax, type Logger } from '@myelin/base'
import type { Assistant } from '../../assistant.ts'
import { assistantServer } from '../mcp/assistant-server.ts'
import type { NetworkView } from '../mcp/network-view.ts'
import { requestOf, send } from './fetch-bridge.ts'
import { type LocalRoutes, readBody } from './local-server.ts'
import { McpAssistants } from './mcp-assistants.ts'
import type { McpNewcomer, McpTokens } from './mcp-tokens.ts'

export interface McpRoutesParts {
  readonly version: string
  readonly tokens: McpTokens
  /** Gives an assistant its place. */
  join(newcomer: McpNewcomer): Promise<Assistant>
  readonly network: NetworkView
  readonly clock: Clock
  readonly logger: Logger
}

export interface McpRoutes extends LocalRoutes, AsyncDisposable {
  /** Ends the visit of an assistant whose token has been replaced or removed. */
  leave(hash: string): Promise<void>
}

const mend = 'create a token on this machine with: myelin mcp token --name NAME'

export function mcpRoutes({
  version,
  tokens,
  join,
  network,
  clock,
  logger,
}: McpRoutesParts): McpRoutes {
  const assistants = new McpAssistants(join, clock)
  const handler = createMcpHandler(
    ({ authInfo }) => {
      const visit = assistants.get(authInfo?.clientId ?? '')
      if (visit === undefined) throw new Error('the assistant has left')
      return assistantServer({
        version,
        clock,
        network,
        handed: visit.handed,
        cancellations: visit.cancellations,
        assistant: () => visit.assistant(),
      })
    },
    {
      onerror: (error) =>
        logger.log('debug', 'mcp-request-refused', { reason: describeError(error) }),
    },
  )
  return {
    answer: async (request, response, path) => {
      if (path !== '/mcp') return false
      const [, secret] = /^Bearer (\S+)$/i.exec(request.headers.authorization ?? '') ?? []
      const token = secret === undefined ? undefined : tokens.find(secret)
      if (token === undefined) {
        refuseToken(
          response,
          secret === undefined ? 'a token is missing' : 'the token is not valid',
        )
        return true
      }
      const body = await readBody(request)
      if (body === undefined) {
        response.writeHead(413).end()
        return true
      }
      if (isJsonTooDeep(String(body))) {
        const error = { code: -32_700, message: `JSON can be nested at most ${jsonDepthMax} deep` }
        response
          .writeHead(400, { 'content-type': 'application/json' })
          .end(JSON.stringify({ jsonrpc: '2.0', id: null, error }))
        return true
      }
      using _call = assistants.enter(token)
      assistants.get(token.hash)?.cancellations.hear(parse(body))
      const gone = new AbortController()
      response.once('close', () => gone.abort(new Error('the client has gone')))
      const authInfo = { token: '', clientId: token.hash, scopes: [] }
      const asked = requestOf(request, body, gone.signal)
      await send(await handler.fetch(asked, { authInfo }), response)
      return true
    },
    leave: (hash) => assistants.close(hash),
    [Symbol.asyncDispose]: async () => {
      await handler.close()
      await assistants[Symbol.asyncDispose]()
    },
  }
}

/** The handler answers a body that is no JSON. */
function parse(body: Buffer): unknown {
  try {
    return JSON.parse(String(body))
  } catch {
    return undefined
  }
}

/** The answer is a JSON-RPC error, which clients show. */
function refuseToken(response: ServerResponse, problem: string): void {
  const message = `${problem}; ${mend}`
  response
    .writeHead(401, {
      'content-type': 'application/json',
      'www-authenticate': `Bearer error="invalid_token", error_description="${message}"`,
    })
    .end(JSON.stringify({ jsonrpc: '2.0', id: null, error: { code: -32_001, message } }))
}
