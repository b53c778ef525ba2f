/** SQLite files as Myelin keeps them. Every store of every package opens its file here. */
export { copyAside, moveAside } from './aside.ts'
export { addChecksums, checksumOf, damagedChecksum, matchesChecksum } from './checksums.ts'
export { Database, type DatabaseOptions, type Statement } from './database.ts'
export { readDatabaseCopy } from './database-copy.ts'
export type { DatabaseFormat, Row, Tables } from './database-format.ts'
export { DatabasePlace, hasRoom, requireInPlace, requireRoom } from './database-place.ts'
export { adviceOn, damage, damageAdvice, explain, faultKindOf, knownDamage } from './faults.ts'
export { GroupCommit } from './group-commit.ts'
export { connectForReading, findDamage, isInUse } from './inspection.ts'
export { lockBeside, lockDatabase } from './locks.ts'
export { syncInThread } from './log-file.ts'
export { leaveMark, readMark } from './place-mark.ts'
export { Reopener } from './reopener.ts'
export {
  hasLosses,
  type Repair,
  removeDamagedFile,
  repairDatabase,
  repairedDatabases,
} from './repair.ts'
export {
  type RestoreHold,
  restoreConfirmation,
  restoreHold,
  restoreHoldsName,
} from './restore-holds.ts'
export { openRepairing } from './self-repair.ts'
export {
  createdEnding,
  damagedEnding,
  databaseEndings,
  isStored,
  wasCreated,
} from './store-files.ts'
export { isLocked, tryLock } from './try-lock.ts'
