// The published names of `myelin/guard/audit`.

export {
  AuditLog,
  type AuditLogOptions,
  type AuditRecord,
  type AuditStore,
  type LogProof,
  type NoteKey,
  type NoteKeyKind,
  type NoteSigner,
  noteSigner,
} from '@myelin/guard/audit'
