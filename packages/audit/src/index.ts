/** Keeps an audit log on disk, and talks to its witnesses. Programs get it as `myelin/node/audit`. */

export { AuditDatabase } from './audit-database.ts'
export { agentLogKey, logKeyOfOrigin, logOriginOf, originName } from './log-origin.ts'
export { SqliteAuditStore } from './sqlite-store.ts'
export { exportTiles, TileFolder } from './tile-folder.ts'
export { httpWitness, httpWitnessWith } from './witness-client.ts'
export { serveWitness } from './witness-server.ts'
