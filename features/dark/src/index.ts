/**
 * Names, keys and descriptors of dark domains.
 */

export {
  type AnswerParts,
  type CallFault,
  CallJudge,
  type CallParts,
  callDomain,
  type DarkAnswer,
  type DarkCall,
} from './call.ts'
export { dayKeyOf, openDayKey, periodAt, periodsAround } from './day-key.ts'
export {
  type Descriptor,
  type DescriptorFault,
  type DescriptorHead,
  type DescriptorParts as DescriptorTerms,
  encodeDescriptor,
  type IntroductionPoint,
  inspectDescriptor,
  openDescriptor,
} from './descriptor.ts'
export { DescriptorStore, keepersFirst, type StoreFault } from './descriptor-store.ts'
export {
  darkCallersMax,
  descriptorLifetimeMs,
  descriptorsMax,
  introductionPointsMax,
  introductionRate,
  meetingMs,
  workBitsMax,
  workLevels,
} from './limits.ts'
export {
  attendanceText,
  DescriptorParts,
  MeetingPlace,
  type MeetingPlaceParts,
  type PlaceFault,
  splitDescriptor,
} from './meeting-place.ts'
export { WorkLevel } from './work-level.ts'
