/**
 * Encrypted inference with CKKS: a peer computes its model on your rows, and cannot read them or the predictions.
 *
 * ```ts
 * // Fragment: it needs a peer that serves a model.
 * import { createAgent } from 'myelin'
 * import { askEncrypted } from 'myelin/inference'
 *
 * await using agent = await createAgent({ home: '.myelin' })
 * console.log(await askEncrypted(agent, 'bob', [{ age: 52, ward: 'north' }]))
 * ```
 */

export { anonymousCallerOf, type Visitor } from './anonymous-caller.ts'
export { callerOf, type InferenceCaller } from './caller.ts'
export {
  askAnonymously,
  askEncrypted,
  type EncryptedModel,
  type EncryptedOptions,
  openEncrypted,
} from './client.ts'
export { inferenceType } from './protocol.ts'
export { type EncryptedService, serveEncrypted } from './server.ts'
