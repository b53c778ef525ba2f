/** The home of an agent: its keys, its database and what it remembers of peers. */

export { keyFilesOf, openAgentKeys } from './agent-keys.ts'
export { failedJoin, noteJoin } from './failed-join.ts'
export { type Home, homeStore, openHome } from './home.ts'
export { claimHome } from './home-claim.ts'
export { homeDatabaseName, storedEntries } from './home-database.ts'
export { isAgentHome, keyFileName, refuseDeepHome, staticKeyFileName } from './home-folder.ts'
export {
  homeVersion,
  homeVersionName,
  migrateHome,
  migrateOwnFiles,
  readHomeVersion,
  versionAdvice,
} from './home-version.ts'
export { hybridKeyPrefix, openHybridKey } from './hybrid-key.ts'
export {
  KnownCertificates,
  knownCertificatesFolder,
  storedChain,
} from './known-certificates.ts'
export { openMeshKey, parseMeshKey, readMeshKey, saveMeshKey } from './mesh-key-file.ts'
export { PeerMemory } from './peer-memory.ts'
export {
  type KeptBinding,
  keepBinding,
  openPostQuantumKey,
  postQuantumKeyPrefix,
} from './post-quantum-key.ts'
export {
  certifiedPin,
  type PostQuantumPin,
  PostQuantumPins,
  postQuantumPinsForm,
  readFingerprint,
  withReplacedKeys,
} from './post-quantum-pins.ts'
export { meshKeyPath, userFolder } from './user-folder.ts'
