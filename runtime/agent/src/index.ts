/** The parts of an agent in Node.js: its features, discovery, health and backups. */

export { type BackupManifest, readManifest } from './backup/backup-format.ts'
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
  mergeConfiguration,
} from './configuration/configuration.ts'
export { declaredSettings } from './configuration/declared-settings.ts'
export type { AgentCore } from './core.ts'
export { coreOf, settingEffects } from './core.ts'
export { type AgentDiscovery, PeerDiscovery } from './discovery/agent-discovery.ts'
export { Introductions } from './discovery/introductions.ts'
export type { NameWait } from './discovery/name-search.ts'
export { type AgentFeatures, runnerOf } from './features/agent-features.ts'
export { featureFault } from './features/declaration-check.ts'
export {
  builtInFeatures,
  featureList,
  isBuiltIn,
  refuseIfOffInFipsMode,
} from './features/feature-list.ts'
export type { AdapterOf, BuiltInFeature, PartsOf, SettingsOf } from './features/feature-types.ts'
export { restingAnchors } from './health/anchor-lines.ts'
export { restingCertificate } from './health/certificate-health.ts'
export { type Contact, type Failure, isStop } from './health/contacts.ts'
export { counted, diskHealth, spanText } from './health/health-lines.ts'
export { certifiedKeyFault } from './health/post-quantum-lines.ts'
export { restingHealth } from './health/resting-health.ts'
export { attestationBypasses } from './health/void-settings/attested-roles.ts'
export { openAgentLibp2p, transportsOf } from './libp2p/agent-libp2p.ts'
export { forgetMailFor, watchRemovals } from './mailbox/removed-mail.ts'
export { environmentOf, schemesOf } from './parts/agent-environment.ts'
export { configurationOf, startOf } from './parts/agent-options.ts'
export { addTrust, endFormerPeers, learnAddress, peersOf } from './parts/agent-peers.ts'
export { agentDatagrams, agentTransports } from './parts/agent-transports.ts'
export {
  type Belongings,
  type Creation,
  openBelongings,
  settingEffectsOf,
} from './parts/belongings.ts'
export { checkCamouflage } from './parts/camouflage.ts'
export { afterSendingMs, reportSending } from './parts/closing-progress.ts'
export { ConfiguredAgent } from './parts/configured-agent.ts'
export { containFaults } from './parts/contained-faults.ts'
export type { CreateAgentOptions, TrustedPeer } from './parts/create-options.ts'
export { type SignedEvidence, verifyEvidence } from './parts/evidence.ts'
export type { HostingProgram } from './parts/feature-host.ts'
export { checkFipsMode } from './parts/fips-start.ts'
export { inMesh } from './parts/in-mesh.ts'
export type { JoinOptions, JoinTokenOptions } from './parts/joining.ts'
export { listenOnKeptPorts } from './parts/kept-ports.ts'
export type { AgentNetwork, AgentSecurity, NodeAgent } from './parts/node-agent.ts'
export { stopReturningTo } from './parts/peer-return.ts'
export { withProtections } from './parts/protections.ts'
export {
  type RuntimeRisk,
  runtimeRisks,
  runtimeRisksOf,
  runtimeVariables,
} from './parts/runtime-risks.ts'
export type { Services, ServicesOptions } from './parts/services.ts'
export { startAgent } from './parts/start-agent.ts'
export { type KnownAgent, knownAgents, type Topology, topologyOf } from './parts/topology.ts'
export { avoidingHoles } from './parts/tunnel-route.ts'
export type { Start } from './requirements/start-options.ts'
export type { AgentResources } from './resources/agent-resources.ts'
