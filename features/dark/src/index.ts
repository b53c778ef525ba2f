/**
 * Names, keys and descriptors of dark domains.
 */

export { type AnswerParts, CallJudge, type CallParts, callDomain } from './call.ts'
export { dayKeyOf, openDayKey, periodAt, periodsAround } from './day-key.ts'
export {
  type DescriptorParts as DescriptorTerms,
  encodeDescriptor,
  inspectDescriptor,
  openDescriptor,
} from './descriptor.ts'
export { DescriptorStore, keepersFirst } from './descriptor-store.ts'
export { descriptorsMax, workBitsMax } from './limits.ts'
export { attendanceText, DescriptorParts, MeetingPlace, splitDescriptor } from './meeting-place.ts'
export { WorkLevel } from './work-level.ts'
