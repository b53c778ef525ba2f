/**
 * The main package of Myelin: agents, their configuration and their logs.
 *
 * ```ts
 * import { createAgent } from 'myelin'
 *
 * await using alice = await createAgent({ name: 'alice', listen: ['/ip4/127.0.0.1/tcp/0'] })
 * await using bob = await createAgent({ name: 'bob' })
 * alice.handle('echo', ({ payload, from }) => {
 *   console.log(`${payload.length} bytes from ${from}`) // prints: 3 bytes from 12D3KooW…
 *   return payload
 * })
 *
 * await bob.join(await alice.invite())
 * const answer = await bob.request(alice.id, 'echo', new Uint8Array([1, 2, 3]))
 * console.log(...answer.payload) // prints: 1 2 3
 * ```
 */

export { type Delegator, heldCertificateName, readPolicyFile } from '@myelin/admission'
export type {
  AgentFeatures,
  AgentNetwork,
  AgentResources,
  AgentSecurity,
  Configuration,
  CreateAgentOptions,
  JoinOptions,
  JoinTokenOptions,
  NodeAgent,
  PartialConfiguration,
  RestoredFolder,
  RestoreOptions,
  SavedFolder,
  SaveOptions,
  Services,
  ServicesOptions,
  Topology,
  TrustedPeer,
} from '@myelin/agent'
export {
  type AgentDiscovery,
  type BackupManifest,
  type ConfigurationSources,
  checkFipsMode,
  confirmRestore,
  coreOf,
  diskHealth,
  filesInUse,
  formatSettingValue,
  hasPassphrase,
  inMesh,
  type LoadedConfiguration,
  loadConfiguration,
  missingFiles,
  noteFilesInUse,
  readManifest as readBackup,
  restingHealth,
  restoreFolder,
  type SignedEvidence,
  saveFolder,
  settingRows,
  settingsTable,
  spanText,
  verifyEvidence,
} from '@myelin/agent'
export { nearestName } from '@myelin/base/options'
export { frameworks, mechanisms } from '@myelin/compliance'
export type { SyntaxResult } from '@myelin/config'
export {
  type ConfigurationFault,
  type ConfigurationFile,
  describeFault,
  describeOrigin,
  environmentName,
  type Origin,
  parseJson,
  parseToml,
  parseYaml,
  readConfigurationFile,
} from '@myelin/config'
export { configureLogger } from '@myelin/config/log-setup'
export type {
  ControlMail,
  ControlMethods,
  ControlReceived,
  ControlStatus,
  Daemon,
  DaemonOptions,
} from '@myelin/daemon'
export {
  type Control,
  connectControl,
  firewallRules,
  keepHeapRoomy,
  keepUserName,
  knownName,
  localControl,
  markUnnamed,
  openDoor,
  PeerKeeper,
  runningUserHome,
  serveHome,
  shareProgress,
  takeUserHome,
  takeUserHomeForUp,
  type UserAgent,
  userAgents,
} from '@myelin/daemon'
export type { ControlDeadLetter, DoorLimits } from '@myelin/door'
export { doorPath, isDoorOpen, listenForDoor } from '@myelin/door/socket'
export { Refusal } from '@myelin/fabric'
export type { AgentMesh, AnycastOptions, FeatureHealth, HealthReport } from '@myelin/feature'
export { givenName, NodeError, registerBytes } from '@myelin/feature'
export {
  isAgentHome,
  meshKeyPath,
  openHome,
  openMeshKey,
  PeerMemory,
  parseMeshKey,
  saveMeshKey,
} from '@myelin/home'
export type { HtxKey } from '@myelin/htx/feature'
export {
  type Job,
  JobError,
  type JobHandler,
  type JobStatus,
  type QueueStatus,
  type RunningJob,
  type SubmitOptions,
} from '@myelin/jobs'
export { createLogger, type LogStream, streamSink } from '@myelin/logs'
export type { SessionStream } from '@myelin/session'
export { jsonType } from '@myelin/wire'
export type { AttachedAgent, CommonAgent } from './attach-agent.ts'
export { attachAgent } from './attach-agent.ts'
export { createAgent, createAgentForOneCall, createAgentForTask } from './create-agent.ts'
export { hasPrivateAgent, servePrivately } from './private-agent.ts'
export { startDaemon } from './start-daemon.ts'
export {
  type AgentWorkers,
  type AgentWorkersOptions,
  startAgentWorkers,
  type WorkerPlace,
} from './workers/agent-workers.ts'
