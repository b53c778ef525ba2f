/**
 * The gateway for agents that speak A2A 1.0 (https://a2a-protocol.org). It needs the optional
 * package `@a2a-js/sdk`.
 *
 * ```ts
 * // Needs: the package @a2a-js/sdk
 * import { silentLogger } from 'myelin/base'
 * import { systemClock as clock } from 'myelin/base/system'
 * import { type A2aWorker, serveA2a, textPart } from 'myelin/gateway/a2a'
 *
 * const echo: A2aWorker = { receive: async (turn) => turn.reply([textPart(turn.text)]) }
 * const card = { name: 'echo', description: 'Repeats what you say.', version: '1.0.0', skills: [] }
 * const agents = [{ path: '', card, worker: echo }]
 * await using server = await serveA2a({ port: 0, agents, clock, logger: silentLogger })
 * const response = await fetch(new URL('.well-known/agent-card.json', server.url))
 * console.log((await response.json()).description) // prints: Repeats what you say.
 * ```
 */
export { bearerSecurity } from './agent-card.ts'
export type { A2aConversation } from './conversation.ts'
export { forwardRequests } from './forward-requests.ts'
export { type JobWorkerOptions, jobWorker, type ServedJobs } from './job-worker.ts'
export { LetterWorkers } from './letter-worker.ts'
export { textOf, textPart } from './part-text.ts'
export { RemoteAgent, type RemoteAgentOptions, type RemoteAnswer } from './remote-agent.ts'
export { type A2aHttpServer, type A2aServerOptions, type OfferedAgent, serveA2a } from './server.ts'
export { sessionTransport } from './session-transport.ts'
export { checkReceipt, type ReceiptClaims } from './tasks/task-receipt.ts'
export { type A2aWorker, type NewArtifact, Turn } from './turn.ts'
