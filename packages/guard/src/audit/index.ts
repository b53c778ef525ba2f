/**
 * An audit log that anyone can verify offline: a Merkle tree of records, with signed checkpoints
 * and witnesses.
 */

export { type ChangedTile, type HashSource, nodesOf, TileTree, tileWidth } from '@myelin/crypto'
export { AuditLog, type AuditLogOptions } from './audit-log.ts'
export type { Commitment } from './audit-record.ts'
export {
  type AuditFields,
  type AuditKind,
  type AuditRecord,
  type AuditText,
  type AuthenticationFacts,
  authenticationRecord,
  decodeAuditRecord,
  encodeAuditRecord,
  type ReadRecord,
  timestamp,
} from './audit-record.ts'
export {
  type Checkpoint,
  type CheckpointFault,
  decodeCheckpoint,
  encodeCheckpoint,
} from './checkpoint.ts'
export { commitmentOf, conceal, type Opening } from './commitment.ts'
export { auditEntryBytesMax, auditQueueEntriesMax, witnessesMax } from './limits.ts'
export {
  checkLog,
  type LogCheck,
  type LogCheckOptions,
  type LogDamage,
  type LogFault,
} from './log-check.ts'
export {
  decodeLogProof,
  encodeLogProof,
  type LogProof,
  type LogProofFault,
  verifyLogProof,
} from './log-proof.ts'
export { MemoryAuditStore } from './memory-store.ts'
export {
  decodeNoteKey,
  encodeNoteKey,
  type NoteKey,
  type NoteKeyFault,
  type NoteKeyKind,
  type NoteSigner,
  noteKeyId,
  noteSigner,
  type VerifiedSignature,
  verifyNote,
} from './note-key.ts'
export type {
  AddCheckpoint,
  AuditBatch,
  AuditReader,
  AuditStore,
  WitnessPort,
  WitnessReply,
} from './ports.ts'
export {
  decodeNote,
  decodeSignatures,
  encodeNote,
  encodeSignatures,
  type NoteFault,
  type NoteSignature,
  type SignedNote,
} from './signed-note.ts'
export {
  decodeBundle,
  encodeBundle,
  parseTilePath,
  type Tile,
  tilePath,
  tilesOf,
} from './tiles.ts'
export {
  type CheckpointRefusal,
  type OpenedCheckpoint,
  openCheckpoint,
  type TrustPolicy,
} from './trust-policy.ts'
export { Witness, type WitnessAnswer, type WitnessOptions } from './witness.ts'
export {
  addCheckpointBytesMax,
  decodeAddCheckpoint,
  encodeAddCheckpoint,
} from './witness-request.ts'
