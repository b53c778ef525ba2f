// Serves the fixtures of the conformance suite over the HTTP server that also serves assistants. The
// revisions until 2025-11-25 have sessions, in which a tool can ask the client during its call.

import { randomUUID } from 'node:crypto'
import {
  createMcpHandler,
  isLegacyRequest,
  WebStandardStreamableHTTPServerTransport,
} from '@modelcontextprotocol/server'
import { silentLogger } from '@myelin/base'
import { requestOf, send } from '../../../features/assistants/src/feature/http/fetch-bridge.ts'
import {
  type LocalRoutes,
  type LocalServer,
  readBody,
  serveLocally,
} from '../../../features/assistants/src/feature/http/local-server.ts'
import { fixtureServer } from './fixture-tools.ts'

/** Disposing stops it. */
export function serveFixtures(port: number): Promise<LocalServer> {
  return serveLocally({ port, routes: [fixtureRoutes()], logger: silentLogger })
}

function fixtureRoutes(): LocalRoutes {
  const sessions = new Map<string, WebStandardStreamableHTTPServerTransport>()
  const modern = createMcpHandler(() => fixtureServer(), { legacy: 'reject' })

  async function openSession(): Promise<WebStandardStreamableHTTPServerTransport> {
    const transport = new WebStandardStreamableHTTPServerTransport({
      sessionIdGenerator: randomUUID,
      onsessioninitialized: (id) => void sessions.set(id, transport),
      onsessionclosed: (id) => void sessions.delete(id),
    })
    await fixtureServer().connect(transport)
    return transport
  }

  async function answerOf(request: Request): Promise<Response> {
    if (!(await isLegacyRequest(request.clone()))) return await modern.fetch(request)
    const id = request.headers.get('mcp-session-id')
    const known = id === null ? undefined : sessions.get(id)
    if (id !== null && known === undefined) return new Response('no such session', { status: 404 })
    return await (known ?? (await openSession())).handleRequest(request)
  }

  return {
    answer: async (request, response, path) => {
      if (path !== '/mcp') return false
      const body = (await readBody(request)) ?? Buffer.alloc(0)
      const gone = new AbortController()
      response.once('close', () => gone.abort(new Error('the client has gone')))
      await send(await answerOf(requestOf(request, body, gone.signal)), response)
      return true
    },
  }
}
