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
  InferenceError,
  type InferenceErrorCode,
  inferenceType,
  type ModelDescription,
  openEncrypted,
  serveEncrypted,
  type Visitor,
} from '@myelin/inference'
