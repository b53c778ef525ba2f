// The published names of `myelin/inference`.

export {
  anonymousCallerOf,
  askAnonymously,
  askEncrypted,
  callerOf,
  type EncryptedModel,
  type EncryptedOptions,
  type EncryptedService,
  type InferenceCaller,
  openEncrypted,
  serveEncrypted,
  type Visitor,
} from '@myelin/inference'
