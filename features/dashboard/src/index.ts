/**
 * The dashboard: the page on which the person who owns a machine answers its assistants and watches
 * its agent, and the routes that serve it.
 *
 * ```ts
 * // Fragment: the package `myelin` does not export this entry.
 * import { serveLocally } from '@myelin/assistants/http'
 * import { type PageRoutesParts, pageRoutes } from '@myelin/dashboard'
 *
 * declare const parts: PageRoutesParts
 *
 * const page = pageRoutes(parts)
 * const server = await serveLocally({ port: 0, routes: [page], logger: parts.logger })
 * console.log(server.url + page.invite())
 * ```
 */
export type { ConsoleMachine } from './agent-console.ts'
export { type PageRoutesParts, pageRoutes } from './page-routes.ts'
export type { MeshGraph, NamedParts, PageState, PartName } from './page-state.ts'
