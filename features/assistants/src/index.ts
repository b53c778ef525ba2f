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
export {
  type AssistantAddress,
  humanName,
  readAddress,
  requireAssistantName,
  suggestName,
} from './address.ts'
export type {
  Assistant,
  AssistantStatus,
  Colleague,
  LeaseOutcome,
  LetterDraft,
  LetterLine,
  LetterState,
  LetterText,
  Newcomer,
  Presence,
  ProjectLetters,
  SentLetter,
} from './assistant.ts'
export {
  callAssistant,
  callOwner,
  checkAssistantCall,
  checkNewcomer,
  checkOwnerCall,
  letterWaitMsMax,
} from './calls.ts'
export { type Circulation, type CirculationLimit, limitOf, limitReasons } from './circulation.ts'
export {
  type AssistantClaim,
  type Author,
  authorOf,
  type CredentialFault,
  type Credentials,
  type MachineClaim,
  ownerOfMachine,
  type Place,
  stateAssistant,
  stateMachine,
} from './credentials.ts'
export { AssistantError, type AssistantErrorCode } from './errors.ts'
export {
  type AuthorView,
  describeAuthor,
  describeOtherOwner,
  frameLetter,
  frameText,
  shortId,
  showAge,
} from './framing.ts'
export {
  conflictsOf,
  isSame,
  type Lease,
  type LeaseDecision,
  type LeaseWish,
  leasePattern,
  leaseSchema,
  noProject,
  readLease,
  takeLease,
} from './leases.ts'
export {
  type Letter,
  type LetterContent,
  type LetterFault,
  letterId,
  openLetter,
  type Parcel,
  writeLetter,
} from './letter.ts'
export {
  causeMs,
  choicesMax,
  fenceAheadMsMax,
  fenceFollowedMsMax,
  heldInAllMax,
  heldMax,
  hopsMax,
  leaseMsMax,
  leasesForOthersMax,
  leasesToldMax,
  letterTextBytesMax,
  nameBytesMax,
  pairMs,
  rosterEntriesMax,
  strangerEntriesMax,
  strangersMax,
  subjectBytesMax,
  taskBytesMax,
  unreadMax,
} from './limits.ts'
export type { MachineOwner, Need, Overview, ThreadLine } from './machine-owner.ts'
export {
  fingerprintOf,
  type MachineTeam,
  type TeamColleague,
  type TeamInvitation,
  type TeamList,
  type TeamMachine,
  type TeamMember,
} from './machine-team.ts'
export { normalPattern, patternsOverlap } from './path-pattern.ts'
export { firstLine, plainLine, plainText, withinBytes } from './plain-text.ts'
export { isSameProject, projectName } from './project-key.ts'
export {
  type EntryNews,
  type Machine,
  type Roster,
  type RosterEntry,
  readRoster,
  rosterType,
  rosterTypeName,
  undisclosed,
  writeRoster,
} from './roster.ts'
