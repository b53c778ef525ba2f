/** Keeps an audit log on disk, and talks to its witnesses. Programs get it as `myelin/node/audit`. */

export { auditFileOf, openAgentAudit, securityRecord } from './agent/agent-audit.ts'
export { type AnchorState, notedAnchorUrls } from './agent/anchor-state.ts'
export { type AuditAnchors, type Auditing, isAuditInUse } from './agent/late-audit.ts'
export { AuditDatabase } from './audit-database.ts'
export { agentLogKey, logKeyOfOrigin, logOriginOf, originName } from './log-origin.ts'
export { SqliteAuditStore } from './sqlite-store.ts'
export { exportTiles, TileFolder } from './tile-folder.ts'
export { httpWitness, httpWitnessWith } from './witness-client.ts'
export { serveWitness } from './witness-server.ts'
