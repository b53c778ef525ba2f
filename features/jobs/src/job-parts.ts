// What the handle of a job is made of.

import type { Contract } from '@myelin/base/contracts'
import type { QueueBackend } from './backend.ts'
import type { Retrier } from './retrier.ts'
import type { MessageSigner } from './steps/signed-message.ts'
import type { decodeValue } from './values.ts'

export interface JobParts {
  readonly id: string
  readonly queue: string
  /** It parses the result. */
  readonly contract?: Contract | undefined
  /** The digest of the input, if this handle has submitted it. */
  readonly task: Uint8Array | undefined
  readonly backend: QueueBackend
  readonly retrier: Retrier
  readonly signer: MessageSigner
  /** Called when a wait for news of the job begins. The result is disposed when it ends. */
  waiting?(): Disposable | undefined
  /** What `result` gives for the stored bytes. */
  readonly decode?: typeof decodeValue
}
