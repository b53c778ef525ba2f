/**
 * The audit log's disk and network: its file, its export as tiles, witnesses over HTTP.
 */
import { statSync } from 'node:fs'
import { AuditDatabase, TileFolder } from '@myelin/audit'
import type { AuditReader } from '@myelin/guard/audit'

export {
  AuditDatabase,
  agentLogKey,
  auditFileOf,
  exportTiles,
  httpWitness,
  logKeyOfOrigin,
  logOriginOf,
  SqliteAuditStore,
  serveWitness,
} from '@myelin/audit'
export {
  type Anchor,
  type AnchorCheck,
  type AnchorOptions,
  anchorCautions,
  anchorCheckpoint,
  checkAnchors,
  rekorKeyOf,
} from '@myelin/audit/anchors'

/** Opens a log for reading: its file, or a folder of tiles. Throws `NODE_AUDIT` if there is none. */
export function openLog(path: string): AuditReader & Disposable {
  if (!statSync(path, { throwIfNoEntry: false })?.isDirectory()) return AuditDatabase.read(path)
  return Object.assign(new TileFolder(path), { [Symbol.dispose]: () => {} })
}
