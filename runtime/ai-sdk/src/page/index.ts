/**
 * Conversations for the AI SDK's `useChat` in a web page (docs/guides/chat.md). It loads nothing of the package `ai`.
 */

export type { ChatSummary } from '../protocol.ts'
export { deleteChat, listChats, openChat } from './open-chat.ts'
