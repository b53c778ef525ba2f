// The published names of `myelin/gateway/a2a`.

export {
  type A2aConversation,
  type A2aHttpServer,
  type A2aServerOptions,
  type A2aWorker,
  checkReceipt,
  type JobWorkerOptions,
  jobWorker,
  type NewArtifact,
  type ReceiptClaims,
  RemoteAgent,
  type RemoteAgentOptions,
  type RemoteAnswer,
  type ServedJobs,
  serveA2a,
  sessionTransport,
  type Turn,
  textOf,
  textPart,
} from '@myelin/a2a'
