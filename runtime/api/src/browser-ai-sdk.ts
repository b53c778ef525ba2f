// The published names of `myelin/browser/ai-sdk`.

export { type ChatSummary, deleteChat, listChats, openChat } from '@myelin/ai-sdk/page'
