/**
 * An agent inside an app, for an engine that has only the language: QuickJS, or JavaScriptCore
 * without JIT. It is the agent of web pages, over one port that the app provides.
 *
 * ```ts
 * // Fragment: the app provides `host` and `token`.
 * import { embed, type Host } from 'myelin/embedded'
 *
 * declare const host: Host
 * declare const token: string
 *
 * const myelin = await embed(host)
 * const agent = await myelin.createAgent({ name: 'phone', home: 'main' })
 * await agent.join(token)
 * ```
 */

import type { Embedded } from './embedded.ts'
import { fillGlobals } from './globals/fill.ts'
import type { Host } from './host.ts'

export type { Embedded } from './embedded.ts'
export type { Host, HostFile, HostIdentity, HostSocket, HostSocketEvents } from './host.ts'

/**
 * Loads Myelin into this engine. It defines the globals of the web that the agent uses and the
 * engine lacks, such as `setTimeout` and `TextEncoder`, over the first host that works. Throws
 * `EMBEDDED_HOST`.
 */
export async function embed(host: Host): Promise<Embedded> {
  const confirm = fillGlobals(host)
  // Its modules use those globals while they load.
  const { embeddedIn } = await import('./embedded.ts')
  const embedded = embeddedIn(host)
  confirm()
  return embedded
}
