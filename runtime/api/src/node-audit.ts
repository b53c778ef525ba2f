// The published names of `myelin/node/audit`.

export {
  type Anchor,
  type AnchorCheck,
  type AnchorOptions,
  anchorCheckpoint,
  checkAnchors,
  SqliteAuditStore,
} from '@myelin/node/audit'
