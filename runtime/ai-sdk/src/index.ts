/**
 * Myelin for the AI SDK: conversations for `useChat`, model calls and tool calls as stored steps, and
 * other agents as tools (docs/frameworks/ai-sdk.md). It needs the package `ai`.
 */

export { type ChatOptions, serveChat } from './chat/serve-chat.ts'
export type { ChatContext } from './chat/turn-handler.ts'
export { type JobToolOptions, jobTool } from './job-tool.ts'
export { durable } from './steps/durable.ts'
