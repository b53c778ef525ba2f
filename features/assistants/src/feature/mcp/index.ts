/**
 * The server for AI agents that speak the Model Context Protocol. It is an entry of its own, so that
 * nothing else loads the protocol.
 *
 * ```ts
 * // Fragment: the package `myelin` does not export this entry.
 * import type { Assistant } from '@myelin/assistants'
 * import { systemClock as clock } from '@myelin/base/system'
 * import { assistantServer, HandedLetters } from '@myelin/assistants/mcp'
 *
 * declare const assistant: Assistant
 *
 * const handed = new HandedLetters(clock)
 * export const server = assistantServer({ version: '1.0.0', clock, assistant: async () => assistant, handed })
 * ```
 */
export { serveAssistantLines } from './assistant-lines.ts'
export { assistantTools } from './assistant-tools.ts'
export type { NetworkView } from './network-view.ts'
