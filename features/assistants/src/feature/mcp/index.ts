/**
 * The server for AI agents that speak the Model Context Protocol. It is an entry of its own, so that
 * nothing else loads the protocol.
 */
export { serveAssistantLines } from './assistant-lines.ts'
export { assistantTools } from './assistant-tools.ts'
export type { NetworkView } from './network-view.ts'
