/**
 * Letters between AI assistants that share an agent: who wrote them, how they are shown to a model,
 * and what stops a circle. The entry `./feature` carries and keeps them.
 *
 * ```ts
 * // Fragment: the package `myelin` does not export this entry.
 * import { frameLetter, openLetter, type Parcel } from '@myelin/assistants'
 * import type { AgentId } from '@myelin/identity'
 *
 * declare const parcel: Parcel
 * declare const host: AgentId
 *
 * const letter = openLetter(parcel, host)
 * console.log(letter.ok ? frameLetter(letter.value, { nowMs: Date.now() }) : letter.fault)
 * ```
 */
export { readAddress } from './address.ts'
export type {
  Assistant,
  Colleague,
  LetterDraft,
  LetterLine,
  LetterState,
  LetterText,
  Presence,
  SentLetter,
} from './assistant.ts'
export { callAssistant, callOwner, letterWaitMsMax } from './calls.ts'
export {
  type AssistantClaim,
  type Credentials,
  stateAssistant,
  stateMachine,
} from './credentials.ts'
export { frameLetter } from './framing.ts'
export { conflictsOf, isSame, type Lease, type LeaseWish, takeLease } from './leases.ts'
export { type Letter, type LetterContent, openLetter, type Parcel, writeLetter } from './letter.ts'
export {
  heldMax,
  leasesToldMax,
  letterTextBytesMax,
  rosterEntriesMax,
  strangerEntriesMax,
} from './limits.ts'
export type { MachineOwner, Need, Overview, ThreadLine } from './machine-owner.ts'
export { fingerprintOf, type MachineTeam } from './machine-team.ts'
export { normalPattern, patternsOverlap } from './path-pattern.ts'
export { firstLine, plainLine, plainText } from './plain-text.ts'
export { isSameProject } from './project-key.ts'
export { type Roster, readRoster, rosterType, writeRoster } from './roster.ts'
