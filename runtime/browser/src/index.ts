/**
 * An agent in a web page, with the members that an agent of Node.js has.
 *
 * ```js
 * // Fragment: it runs in a web page.
 * import { createAgent } from 'myelin/browser'
 *
 * const agent = await createAgent({ name: 'page', home: 'greetings' })
 * agent.handle('json', ({ payload }) => `${payload}, says the page`)
 * const peer = await agent.join(location.href)
 * const { payload } = await agent.request(peer, 'json', 'Hello')
 * console.log(payload)
 * ```
 */
export { Refusal, reply } from '@myelin/fabric'
export { jsonType } from '@myelin/wire'
export type { TrustedPeer } from './assembly.ts'
export { BrowserAgent } from './browser-agent.ts'
export { type CreateAgentOptions, createAgent } from './create-agent.ts'
export { BrowserError, type BrowserErrorCode } from './errors.ts'
export type { JoinOptions } from './joining.ts'
