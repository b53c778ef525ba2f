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
export {
  type AssistantLines,
  type AssistantLinesParts,
  serveAssistantLines,
} from './assistant-lines.ts'
export { type AssistantServerParts, assistantServer } from './assistant-server.ts'
export { type AssistantTool, assistantTools } from './assistant-tools.ts'
export { HandedLetters } from './handed-letters.ts'
export { pushLetters } from './letter-push.ts'
export type { NetworkView } from './network-view.ts'
export type { ToolCall } from './tool-call.ts'
