// The published names of `myelin/devices`.

export {
  type GatheredResult,
  type GatheringOptions,
  type JoinSessionOptions,
  joinSession,
  type LeftOutReason,
  type ParticipantOptions,
  type RunBeaconOptions,
  type RunSessionOptions,
  runBeacon,
  runSession,
  type SessionAgent,
  type SessionEvent,
  type SessionResult,
  type SessionRoleOptions,
} from '@myelin/learning/devices'
