// The messages between a participant and the agent above it, which is the coordinator or a beacon. Each is the body of a
// `coordination` message. None names its author: that is always the sender whom the session or the mail has proved.

import { custom } from '@myelin/base/check'
import { type Coordination, checks, type Schema, schemaType } from '@myelin/wire'
import type { DeviceLimits, DeviceState } from '../sessions/device.ts'
import { failureLengthMax } from './limits.ts'

const reasons = [
  'battery_low',
  'beacon_left_out',
  'connection_metered',
  'connection_slow',
  'memory_short',
  'not_chosen',
  'participant_left',
  'participant_unknown',
  'participant_unreachable',
  'participants_too_few',
  'report_too_late',
  'update_examples_invalid',
  'update_length_mismatch',
  'update_norm_excessive',
  'update_not_finite',
  'update_pace_invalid',
  'update_repeated',
  'update_round_wrong',
  'update_too_late',
] as const

/** Why a participant does not count in a round. */
export type LeftOutReason = (typeof reasons)[number]

/** A round may be tried several times. Answers name the attempt that they belong to. */
interface OfAttempt {
  readonly attempt: number
  readonly round: number
}

/** The coordinator's timeout for a round, from which participants know how long a silence may last. */
interface Paced {
  readonly roundMs: number
}

export interface Task extends OfAttempt, Paced, DeviceLimits {
  readonly weights: Uint8Array
  /** The time that is left when the task is sent, and the Unix time at which it is over. */
  readonly withinMs: number
  readonly untilMs: number
}

export interface End extends Paced {
  readonly status: 'converged' | 'finished' | 'failed'
  readonly rounds: number
  readonly weights: Uint8Array
  readonly failure?: string
}

interface Bodies {
  readonly join: object
  readonly leave: object
  readonly state: OfAttempt & DeviceState
  readonly update: OfAttempt & { readonly weights: Uint8Array; readonly examples: number }
  readonly decline: OfAttempt & { readonly reason: LeftOutReason }
  readonly call: OfAttempt & Paced
  readonly task: Task
  readonly notice: Paced & { readonly round: number; readonly reason: LeftOutReason }
  readonly end: End
}

type Kind = keyof Bodies
type MessageOf<Kinds extends Kind> = { [One in Kinds]: { readonly kind: One } & Bodies[One] }[Kinds]

export type Upward = MessageOf<'join' | 'leave' | 'state' | 'update' | 'decline'>
export type Downward = MessageOf<'call' | 'task' | 'notice' | 'end'>

/** `id` is the same in all copies of a message. */
export interface Envelope {
  readonly sessionId: string
  readonly id: string
}

const { bytes, count, flag, oneOf, optional, text } = checks
/** Any number passes, so that its sender can be told what is wrong with it. */
const number = custom<number>('a number', (value) => typeof value === 'number')
const ofAttempt = { attempt: count, round: count }
const reason = oneOf(...reasons)
const prefix = 'device-'

const schemas: { readonly [One in Kind]: Schema<Bodies[One]> } = {
  join: {},
  leave: {},
  state: {
    ...ofAttempt,
    battery: number,
    isCharging: flag,
    memoryBytes: number,
    bandwidth: number,
    isMetered: optional(flag),
  },
  update: { ...ofAttempt, weights: bytes(), examples: number },
  decline: { ...ofAttempt, reason },
  call: { ...ofAttempt, roundMs: count },
  task: {
    ...ofAttempt,
    roundMs: count,
    weights: bytes(),
    withinMs: count,
    untilMs: count,
    batteryMin: number,
    memoryBytesMin: number,
    transferSecMax: number,
  },
  notice: { roundMs: count, round: count, reason },
  end: {
    roundMs: count,
    status: oneOf('converged', 'finished', 'failed'),
    rounds: count,
    weights: bytes(),
    failure: optional(text(4 * failureLengthMax)),
  },
}

const codecs = new Map(
  Object.entries(schemas).map(([kind, fields]) => {
    const schema = { ...fields, sessionId: text(64), id: text(32) }
    return [`${prefix}${kind}`, schemaType<Envelope>({ name: `${prefix}${kind}`, schema })]
  }),
)

export function encodeMessage({ kind, ...body }: (Upward | Downward) & Envelope): Coordination {
  const action = `${prefix}${kind}`
  return { action, body: codecs.get(action)!.encode(body) }
}

/** Returns undefined for what is not a message of a session. */
export function decodeMessage({
  action,
  body,
}: Coordination): ((Upward | Downward) & Envelope) | undefined {
  const read = codecs.get(action)?.decode(body)
  if (read?.ok !== true) return undefined
  return { ...read.value, kind: action.slice(prefix.length) } as (Upward | Downward) & Envelope
}

export function isDownward(message: Upward | Downward): message is Downward {
  return 'roundMs' in schemas[message.kind]
}
