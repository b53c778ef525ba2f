/**
 * Assistants at an agent in another process, through its door. It loads no agent.
 *
 * ```ts
 * // Fragment: the package `myelin` does not export this entry.
 * import { joinRemotely } from '@myelin/assistants/client'
 * import { connectControl } from '@myelin/daemon/control'
 *
 * await using reviewer = await joinRemotely(await connectControl('.myelin'), {
 *   name: 'reviewer',
 *   client: 'my-program',
 * })
 * console.log(await reviewer.who())
 * ```
 */
export type { AssistantMethods } from '../control/assistant-protocol.ts'
export type { AgentConnection, AgentHost } from './command-host.ts'
export { connectHost, type HostRequest, reachUserAgent } from './host-agent.ts'
export { hostHome } from './host-home.ts'
export { joinRemotely, remoteOwner } from './remote-assistant.ts'
