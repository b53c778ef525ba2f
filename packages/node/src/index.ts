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

export { nearestName } from '@myelin/base/options'
export { complianceTables, frameworks, mechanisms } from '@myelin/compliance'
export type { ControlDeadLetter, ControlPeer, ControlReceipt, DoorLimits } from '@myelin/door'
export type { AttachOptions } from '@myelin/door/attach'
export { doorPath, isDoorOpen, listenForDoor } from '@myelin/door/socket'
export { Refusal } from '@myelin/fabric'
export type { FeatureHealth, HealthReport } from '@myelin/feature'
export { givenName, NodeError, registerBytes } from '@myelin/feature'
export type { HtxKey } from '@myelin/htx/feature'
export {
  type HistoryEntry,
  type Job,
  JobError,
  type JobHandle,
  type JobHandler,
  type JobStatus,
  type QueueStatus,
  type RunningJob,
  type SubmitOptions,
} from '@myelin/jobs'
export { createLogger, type LogStream, rotatingFile, streamSink, wantsColour } from '@myelin/logs'
export type { SessionStream } from '@myelin/session'
export { jsonType } from '@myelin/wire'
export { rulesOf } from './admission/access-rules.ts'
export { AgentAccess } from './admission/agent-access.ts'
export { type ReadPolicyFile, readPolicyFile } from './admission/policy-file.ts'
export type { CreateAgentOptions, TrustedPeer } from './agent/create-options.ts'
export {
  type EvidenceFault,
  type SignedEvidence,
  verifyEvidence,
} from './agent/evidence.ts'
export { checkFipsMode, type FipsReport } from './agent/fips-start.ts'
export { inMesh } from './agent/in-mesh.ts'
export type { JoinOptions, JoinTokenOptions } from './agent/joining.ts'
export type { AgentNetwork, AgentSecurity, NodeAgent } from './agent/node-agent.ts'
export type { Services, ServicesOptions } from './agent/services.ts'
export type { KnownAgent, Topology } from './agent/topology.ts'
export type { AttachedAgent, CommonAgent } from './attach-agent.ts'
export { attachAgent } from './attach-agent.ts'
export {
  type BackupKind,
  type BackupManifest,
  readManifest as readBackup,
} from './backup/backup-format.ts'
export { restoreFolder, saveFolder } from './backup/backups.ts'
export { filesInUse, noteFilesInUse } from './backup/files-in-use.ts'
export { hasPassphrase } from './backup/home-passphrase.ts'
export { missingFiles } from './backup/named-files.ts'
export type { RestoredFolder, RestoreOptions } from './backup/restore-folder.ts'
export { confirmRestore } from './backup/restore-todo.ts'
export type { SavedFolder, SaveOptions } from './backup/save-folder.ts'
export {
  type ConfigurationFault,
  describeFault,
  describeOrigin,
  type Origin,
} from './configuration/config-faults.ts'
export { type ReadConfigurationFile, readConfigurationFile } from './configuration/config-file.ts'
export {
  formatSettingValue,
  type SettingRow,
  settingRows,
  settingsTable,
} from './configuration/config-reference.ts'
export type { Configuration, PartialConfiguration } from './configuration/config-settings.ts'
export type { SyntaxFault, SyntaxFaultCode, SyntaxResult } from './configuration/config-syntax.ts'
export {
  type ConfigurationFile,
  type ConfigurationSources,
  environmentName,
  type LoadedConfiguration,
  loadConfiguration,
} from './configuration/configuration.ts'
export { parseJson } from './configuration/json.ts'
export {
  type ConfiguredLogger,
  configureLogger,
  type LogStreams,
} from './configuration/log-setup.ts'
export { parseToml, type TomlOptions } from './configuration/toml.ts'
export { parseYaml } from './configuration/yaml.ts'
export { controlAddress } from './control/control-address.ts'
export { type Control, connectControl } from './control/control-client.ts'
export type { ControlParts } from './control/control-parts.ts'
export type { ControlMessage, ControlMethod, ControlMethods } from './control/control-protocol.ts'
export type {
  ControlHeard,
  ControlInvitation,
  ControlMail,
  ControlStatus,
  ControlTrust,
} from './control/control-results.ts'
export {
  type ControlServer,
  localControl,
  type ServeControlOptions,
  serveControl,
} from './control/control-server.ts'
export { knownName } from './control/known-name.ts'
export { PeerKeeper, type PeerKeeperParts } from './control/peer-keeper.ts'
export { coreOf } from './core.ts'
export { createAgent, createAgentForOneCall, createAgentForTask } from './create-agent.ts'
export { type Daemon, type DaemonOptions, startDaemon } from './daemon/daemon.ts'
export { type FirewallFormat, type FirewallOptions, firewallRules } from './daemon/firewall.ts'
export { keepHeapRoomy } from './daemon/heap-room.ts'
export { type PrivateAgentOptions, servePrivately } from './daemon/private-agent.ts'
export { progressTopic, shareProgress } from './daemon/shared-progress.ts'
export {
  keepUserName,
  markUnnamed,
  runningUserHome,
  takeUserHome,
  takeUserHomeForUp,
  type UserAgent,
  type UserHome,
  userAgents,
} from './daemon/user-agents.ts'
export {
  type AgentDiscovery,
  type DiscoverySnapshot,
} from './discovery/agent-discovery.ts'
export { type Door, type DoorOptions, openDoor } from './door/serve-door.ts'
export type { AgentFeatures } from './features/agent-features.ts'
export { judgeDisk, spanText } from './health/health-lines.ts'
export { restingHealth } from './health/resting-health.ts'
export { type AgentKeyPlace, isAgentHome, keyFileName } from './home/agent-keys.ts'
export { type Home, type HomeOptions, openHome } from './home/home.ts'
export {
  meshKeyPath,
  openMeshKey,
  parseMeshKey,
  saveMeshKey,
} from './home/mesh-key-file.ts'
export { PeerMemory, type RememberedPeer } from './home/peer-memory.ts'
export type { AgentMesh } from './mesh/agent-mesh.ts'
export type { AnycastOptions } from './mesh/anycast.ts'
export type { AgentResources, PressureEvent } from './resources/agent-resources.ts'
export type { ProcessUsage } from './resources/process-meter.ts'
export {
  type AgentWorkerModule,
  type AgentWorkers,
  type AgentWorkersOptions,
  startAgentWorkers,
  type WorkerPlace,
} from './workers/agent-workers.ts'
