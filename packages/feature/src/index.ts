/**
 * The interface by which a feature plugs into an agent. Vaults, clusters and all other features of
 * Myelin use it, and so can yours.
 *
 * ```ts
 * import { createAgent } from 'myelin'
 * import { defineFeature } from 'myelin/feature'
 *
 * const uptime = defineFeature({
 *   name: 'uptime',
 *   open: ({ clock }) => ({ sinceMs: clock.wallMs() }),
 * })
 *
 * await using agent = await createAgent({ features: [uptime] })
 * const { sinceMs } = await agent.features.open(uptime)
 * console.log(sinceMs <= Date.now()) // prints: true
 * ```
 */

export { NodeError, type NodeErrorCode } from '@myelin/base'
export type { MethodTypes } from '@myelin/command'
export { answerMs } from './answer-time.ts'
export { registerBytes } from './byte-types.ts'
export { doorLocksOf, type HeldLock, lockOption } from './control/door-locks.ts'
export { reasonOfFault } from './control/earlier-faults.ts'
export {
  checkParams,
  notRunningFault,
  parameterFault,
  peerFault,
  quoted,
} from './control/faults.ts'
export type {
  CallBasics,
  CallValues,
  DoorCaller,
  DoorTerms,
  FeatureControl,
  MethodCalls,
  MethodSchemas,
  PeerLookup,
} from './control/methods.ts'
export { perConnection, withOpen } from './control/methods.ts'
export type {
  DashboardPart,
  DashboardSection,
  DashboardTable,
  DashboardView,
  Supplied,
  ViewRequest,
} from './dashboard.ts'
export type {
  Cell,
  Phrase,
  Tone,
  ViewAction,
  ViewAddress,
  ViewBlock,
  ViewBulk,
  ViewCard,
  ViewFact,
  ViewFilter,
  ViewLink,
  ViewListing,
  ViewNeeds,
  ViewOutcomes,
  ViewPage,
  ViewRow,
  ViewSpan,
} from './dashboard-view.ts'
export type {
  ChannelOperation,
  DoorChannel,
  DoorMessage,
  DoorOperation,
  DoorTaken,
  ReaderOperation,
} from './door-operations.ts'
export type {
  AllDuties,
  FeatureDuties,
  FeatureHealth,
  Forgetting,
  HealthLine,
  HealthReport,
  RemainingPart,
  RemainingParts,
} from './duties.ts'
export type { GenericNetwork } from './feature.ts'
export {
  type AnyFeature,
  type Attachment,
  defineFeature,
  type Feature,
  type FeatureCall,
  type FeatureShape,
  type FeatureSlot,
  type HostOf,
  type ShapePart,
  type SlotOf,
} from './feature.ts'
export { forwardTo } from './forward.ts'
export { givenName } from './given-name.ts'
export type { FeatureHome, FeatureHost, FeatureJudge, IsolatedCalls, Isolation } from './host.ts'
export {
  type AgentMesh,
  type AgentTopology,
  type AnycastOptions,
  type LocalPool,
  localPool,
  type MemberLookups,
  type MeshFindOptions,
  type MeshSubscribeOptions,
  type NameLookups,
  type RunningMesh,
} from './mesh.ts'
export { plainReason, withNames } from './plain-reason.ts'
export type { DoorMethods, DoorReading, ProgramDoor } from './program-door.ts'
export { agentIdForm } from './settings/agent-id-form.ts'
export {
  expandHome,
  hour,
  lineForm,
  milliseconds,
  minute,
  pathForm,
  second,
  secretPathForm,
} from './settings/forms.ts'
export { quote } from './settings/quote.ts'
export type { Relation } from './settings/schema.ts'
export {
  type ChoiceSetting,
  choice,
  type FlagSetting,
  flag,
  type Group,
  type GroupMembers,
  group,
  type IntegerSetting,
  integer,
  type ListSetting,
  leavesOf,
  type PartialValueOf,
  type Refusal,
  type Setting,
  selection,
  type TextForm,
  type TextSetting,
  text,
  texts,
  type ValueOf,
} from './settings/schema.ts'
export type { StateCopiesCore, StateCopy } from './state-copies.ts'
export {
  calledNamesPath,
  type FeatureStore,
  hiddenFolder,
  isInStore,
  isolationFileName,
  type Restoring,
} from './stores.ts'
export { type PageTerms, pageOfList } from './view-pages.ts'
