// The published names of `myelin`.

export { MyelinError } from '@myelin/base'
export type { StandardSchema } from '@myelin/base/contracts'
export { type Contract, contract } from '@myelin/base/contracts'
export {
  type AgentSessions,
  type AgentStats,
  type AgentUdp,
  type MailWithContracts as AgentMail,
  Refusal,
  reply,
  type TopicsWithContracts as AgentTopics,
} from '@myelin/fabric'
export { NodeError, type NodeErrorCode } from '@myelin/feature'
export type { AgentGroups } from '@myelin/groups/feature'
export type {
  HistoryEntry,
  Job,
  JobErrorCode,
  JobHandler,
  JobState,
  JobStatus,
  RunningJob,
  SignedResult,
  StepOptions,
  SubmitOptions,
  WorkOptions,
} from '@myelin/jobs'
export type { AgentJobs, JobWorker } from '@myelin/jobs/feature'
export {
  type AgentDiscovery,
  type AgentFeatures,
  type AgentMesh,
  type AgentNetwork,
  type AgentResources,
  type AgentSecurity,
  type AgentWorkers,
  type AgentWorkersOptions,
  type AnycastOptions,
  type AttachedAgent,
  attachAgent,
  type BackupManifest,
  type CommonAgent,
  type Configuration,
  type ConfigurationFault,
  type ConfigurationFile,
  type ConfigurationSources,
  type CreateAgentOptions,
  confirmRestore,
  createAgent,
  type Daemon,
  type DaemonOptions,
  type FeatureHealth,
  type HealthReport,
  inMesh,
  type JoinOptions,
  type JoinTokenOptions,
  keepHeapRoomy,
  type LoadedConfiguration,
  loadConfiguration,
  type NodeAgent,
  type PartialConfiguration,
  type RestoredFolder,
  type RestoreOptions,
  restoreFolder,
  type SavedFolder,
  type SaveOptions,
  type Services,
  type ServicesOptions,
  type SignedEvidence,
  saveFolder,
  shareProgress,
  startAgentWorkers,
  startDaemon,
  type TrustedPeer,
} from '@myelin/node'
export type { SessionStream } from '@myelin/session'
export type { RetainedTopics } from '@myelin/topics/feature'
export type { AgentVaults, VaultOffer } from '@myelin/vault/feature'
export { jsonType } from '@myelin/wire'
