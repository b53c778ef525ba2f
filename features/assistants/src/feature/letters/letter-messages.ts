// The messages in which machines carry letters, and tell what became of them.

import { checks, schemaType } from '@myelin/wire'
import type { LetterState } from '../../assistant.ts'
import { letterId, type Parcel } from '../../letter.ts'

export const letterTypeName = 'assistant-letter'
export const progressTypeName = 'assistant-progress'
/** By the conventions of OpenTelemetry for messaging. */
export const messageFacts = { 'messaging.system': 'myelin' }

const { bytes, oneOf, optional } = checks
export const parcelType = schemaType<Parcel>({
  name: letterTypeName,
  schema: { letter: bytes(), machine: bytes(), assistant: optional(bytes()) },
})

export interface Progress {
  readonly id: string
  readonly state: LetterState
}

/** Tells the machine of the author how far a letter has come. */
export const progressType = schemaType<Progress>({
  name: progressTypeName,
  schema: { id: letterId, state: oneOf('shown', 'acted', 'refused') },
})
