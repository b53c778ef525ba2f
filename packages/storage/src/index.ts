/** SQLite files as Myelin keeps them. Every store of every package opens its file here. */
export {
  Database,
  type DatabaseFormat,
  type DatabaseOptions,
  lockBeside,
  lockDatabase,
  type Row,
  readDatabaseCopy,
} from './database.ts'
export { DatabasePlace, requireInPlace, requireRoom } from './database-place.ts'
export { GroupCommit } from './group-commit.ts'
export { syncInThread } from './log-file.ts'
export { leaveMark, readMark } from './place-mark.ts'
export {
  type RestoreHold,
  restoreConfirmation,
  restoreHold,
  restoreHoldsName,
} from './restore-holds.ts'
export { isLocked, tryLock } from './try-lock.ts'
