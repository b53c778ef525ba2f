/**
 * The HTTP server of an agent for this machine, with MCP for assistants that speak it over HTTP. It
 * is an entry of its own, so that it is loaded when it is needed.
 */
export { type LocalRoutes, refuse, serveLocally } from './local-server.ts'
export type { LocalService } from './local-service.ts'
export { mcpRoutes } from './mcp-routes.ts'
export { McpTokens } from './mcp-tokens.ts'
