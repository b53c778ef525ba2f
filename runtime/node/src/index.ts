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

export { readPolicyFile } from '@myelin/admission'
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
export type { ControlDeadLetter, DoorLimits } from '@myelin/door'
export { doorPath, isDoorOpen, listenForDoor } from '@myelin/door/socket'
export { Refusal } from '@myelin/fabric'
export type { FeatureHealth, HealthReport } from '@myelin/feature'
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
export type { AnycastOptions } from '@myelin/mesh'
export type { AgentMesh } from '@myelin/mesh/agent-mesh'
export type { SessionStream } from '@myelin/session'
export { jsonType } from '@myelin/wire'
export type { CreateAgentOptions, TrustedPeer } from './agent/create-options.ts'
export { type SignedEvidence, verifyEvidence } from './agent/evidence.ts'
export { checkFipsMode } from './agent/fips-start.ts'
export { inMesh } from './agent/in-mesh.ts'
export type { JoinOptions, JoinTokenOptions } from './agent/joining.ts'
export type { AgentNetwork, AgentSecurity, NodeAgent } from './agent/node-agent.ts'
export type { Services, ServicesOptions } from './agent/services.ts'
export type { Topology } from './agent/topology.ts'
export type { AttachedAgent, CommonAgent } from './attach-agent.ts'
export { attachAgent } from './attach-agent.ts'
export { type BackupManifest, readManifest as readBackup } from './backup/backup-format.ts'
export { restoreFolder, saveFolder } from './backup/backups.ts'
export { filesInUse, noteFilesInUse } from './backup/files-in-use.ts'
export { hasPassphrase } from './backup/home-passphrase.ts'
export { missingFiles } from './backup/named-files.ts'
export type { RestoredFolder, RestoreOptions } from './backup/restore-folder.ts'
export { confirmRestore } from './backup/restore-todo.ts'
export type { SavedFolder, SaveOptions } from './backup/save-folder.ts'
export { formatSettingValue, settingRows, settingsTable } from './configuration/config-reference.ts'
export type { Configuration, PartialConfiguration } from './configuration/config-settings.ts'
export {
  type ConfigurationSources,
  type LoadedConfiguration,
  loadConfiguration,
} from './configuration/configuration.ts'
export { type Control, connectControl } from './control/control-client.ts'
export type { ControlMethods } from './control/control-protocol.ts'
export type { ControlHeard, ControlMail, ControlStatus } from './control/control-results.ts'
export { localControl, serveControl } from './control/control-server.ts'
export { knownName } from './control/known-name.ts'
export { PeerKeeper } from './control/peer-keeper.ts'
export { coreOf } from './core.ts'
export { createAgent, createAgentForOneCall, createAgentForTask } from './create-agent.ts'
export type { Daemon, DaemonOptions } from './daemon/daemon.ts'
export { firewallRules } from './daemon/firewall.ts'
export { keepHeapRoomy } from './daemon/heap-room.ts'
export { servePrivately } from './daemon/private-agent.ts'
export { shareProgress } from './daemon/shared-progress.ts'
export {
  keepUserName,
  markUnnamed,
  runningUserHome,
  takeUserHome,
  takeUserHomeForUp,
  type UserAgent,
  userAgents,
} from './daemon/user-agents.ts'
export { type AgentDiscovery } from './discovery/agent-discovery.ts'
export { openDoor } from './door/serve-door.ts'
export type { AgentFeatures } from './features/agent-features.ts'
export { judgeDisk, spanText } from './health/health-lines.ts'
export { restingHealth } from './health/resting-health.ts'
export type { AgentResources } from './resources/agent-resources.ts'
export { startDaemon } from './start-daemon.ts'
export {
  type AgentWorkers,
  type AgentWorkersOptions,
  startAgentWorkers,
  type WorkerPlace,
} from './workers/agent-workers.ts'
