// The published names of `myelin/base/system`.

export {
  databaseSyncPragmas,
  fileNameFault,
  fileStore,
  garbageCollector,
  isProcessRunning,
  loadNodeFfi,
  makeDatabaseFile,
  memoryStore,
  type NodeFfi,
  nodeHttp,
  noteReceived,
  processStart,
  renameFile,
  startThread,
  syncDirectory,
  systemClock,
  systemRandom,
  timeoutSignal,
  writeFileAtomic,
  writeFileOnce,
} from '@myelin/base/system'
