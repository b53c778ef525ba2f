// The published names of `myelin/ai-sdk`.

export {
  type ChatContext,
  type ChatOptions,
  durable,
  type JobToolOptions,
  jobTool,
  serveChat,
} from '@myelin/ai-sdk'
