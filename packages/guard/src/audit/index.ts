/**
 * An audit log that anyone can verify offline: a Merkle tree of records, with signed checkpoints
 * and witnesses.
 */

export { nodesOf, TileTree, tileWidth } from '@myelin/crypto'
export { AuditLog, type AuditLogOptions } from './audit-log.ts'
export {
  type AuditFields,
  type AuditRecord,
  authenticationRecord,
  decodeAuditRecord,
  encodeAuditRecord,
  timestamp,
} from './audit-record.ts'
export { type Checkpoint, decodeCheckpoint, encodeCheckpoint } from './checkpoint.ts'
export type { Opening } from './commitment.ts'
export { checkLog, type LogCheck, type LogDamage } from './log-check.ts'
export { decodeLogProof, encodeLogProof, type LogProof, verifyLogProof } from './log-proof.ts'
export { MemoryAuditStore } from './memory-store.ts'
export {
  decodeNoteKey,
  encodeNoteKey,
  type NoteKey,
  type NoteKeyKind,
  type NoteSigner,
  noteSigner,
  verifyNote,
} from './note-key.ts'
export type { AuditBatch, AuditReader, AuditStore, WitnessPort } from './ports.ts'
export { decodeNote, decodeSignatures, encodeNote } from './signed-note.ts'
export {
  decodeBundle,
  encodeBundle,
  parseTilePath,
  type Tile,
  tilePath,
  tilesOf,
} from './tiles.ts'
export { openCheckpoint, type TrustPolicy } from './trust-policy.ts'
export { Witness } from './witness.ts'
export {
  addCheckpointBytesMax,
  decodeAddCheckpoint,
  encodeAddCheckpoint,
} from './witness-request.ts'
