// The published names of `myelin/devices`.

export {
  type GatheredResult,
  type JoinSessionOptions,
  joinSession,
  type RunBeaconOptions,
  type RunSessionOptions,
  runBeacon,
  runSession,
  type SessionAgent,
  type SessionResult,
} from '@myelin/learning/devices'
