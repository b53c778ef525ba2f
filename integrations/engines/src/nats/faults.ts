// What the failures of NATS mean, and their mends. The numbers are those of `server/errors.json` in
// the source of nats-server.

import { describeError, isError, redactUrls } from '@myelin/base'
import { ConsensusError } from '@myelin/consensus'
import type { Msg } from '@nats-io/transport-node'
import {
  LimitTrouble,
  overLimit,
  refused,
  Trouble,
  tooLarge,
  troubleOfSocket,
} from '../key-values/trouble.ts'

export const natsCodes = {
  messageMissing: 10037,
  streamMissing: 10059,
  wrongLastSequence: 10071,
  /** From 2.11 on, a replicated stream says this while another write of the subject is in progress. */
  subjectInUse: 10164,
  deleteFailed: [10043, 10057],
  consumerExists: [10013, 10100, 10148],
} as const

export const noResponders = 503

/** The setting behind each code. */
const limitNames: ReadonlyMap<number, string> = new Map([
  [10002, 'max_file of the account'],
  [10023, 'max_file_store or max_ha_assets of the servers'],
  [10026, 'max_consumers of the stream or account, or default_max_consumers of the server'],
  [10027, 'max_streams of the account: jobs need 4 streams, mail 2 and a cluster 1'],
  [10028, 'max_mem of the account or max_memory_store of the server'],
  [10047, 'max_file of the account or max_file_store of the server'],
  [10121, 'max_ack_pending of the account or server'],
  [10122, 'disk_max_stream_bytes of the account, or lower max-bytes= in the address'],
  [10125, 'max_request_batch of the server'],
  [10153, 'inactive_threshold in the consumer_limits of the stream'],
])
const mends: ReadonlyMap<number, string> = new Map([
  [10074, 'remove replicas= from the address, or run a cluster'],
  [10120, 'set replicas= in the address to a tier that the account has'],
  [10039, 'enable JetStream for the account'],
  [10065, 'choose another bucket in the address'],
  [10076, 'start the server with -js'],
  [10109, 'choose another bucket in the address'],
])
/** The refusals for the room on disk. */
export const storageCodes: readonly unknown[] = [10002, 10023, 10047, 10122]
const messageTooLarge = 10054
const storeFailed = 10077

/** A refusal by JetStream, in its own words. */
export class JetStreamFault extends Trouble {
  readonly code: number

  constructor(code: number, description: string) {
    super('unsure', description)
    this.code = code
  }
}

class NoResponder extends Trouble {}

/** Whether the server had nobody to give a request to. Then the request has had no effect. */
export function hadNoResponder(error: unknown): boolean {
  return error instanceof NoResponder || (isError(error) && hadNoResponder(error.cause))
}

export function hasCode(error: unknown, code: number): boolean {
  return error instanceof JetStreamFault && error.code === code
}

/** The fault behind an error of `readAnswer`. */
export function faultOf(error: unknown): JetStreamFault | undefined {
  const fault = error instanceof ConsensusError ? error.cause : error
  return fault instanceof JetStreamFault ? fault : undefined
}

/** Returns an answer of JetStream, undefined for an `expected` refusal, or throws. */
export function readAnswer<Answer>(
  place: string,
  message: Msg,
  expected: readonly number[] = [],
): Answer | undefined {
  if (message.headers?.code === noResponders)
    throw new NoResponder('unsure', 'the stream has no leader, or JetStream is off (-js)')
  let error: { readonly err_code: number; readonly description: string }
  try {
    const answer = message.json<{ readonly error?: typeof error }>()
    if (!answer.error) return answer as Answer
    error = answer.error
  } catch {
    throw new Trouble('unsure', 'the answer is not one of JetStream')
  }
  if (expected.includes(error.err_code)) return undefined
  throw errorOfJetStream(place, new JetStreamFault(error.err_code, error.description))
}

function errorOfJetStream(title: string, fault: JetStreamFault): Error {
  const { code, message } = fault
  if (code === messageTooLarge)
    return tooLarge(`the value is too large for NATS (${message})`, 'raise its max_msg_size')
  const limit = code === storeFailed ? limitOfStream(message) : limitNames.get(code)
  if (limit !== undefined) {
    const hint = `raise the limit ${limit}`
    return overLimit(title, { fact: message, hint, serverCode: code }, fault)
  }
  const mend = mends.get(code)
  return mend === undefined ? fault : refused(title, `${message}; ${mend}`, fault)
}

function limitOfStream(description: string): string | undefined {
  const unit = /maximum (bytes|messages per subject|messages)/.exec(description)?.[1]
  const name = unit?.replace('messages', 'msgs').replaceAll(' ', '_')
  return name && `max_${name} of the stream, with: nats stream edit`
}

/** Reads the duration at the end of a refusal, such as "1m30s". */
export function nanosIn(description: string): number {
  const nanos: Readonly<Record<string, number>> = { h: 3600e9, m: 60e9, s: 1e9, ms: 1e6 }
  const terms = description.slice(description.lastIndexOf(' ')).matchAll(/([\d.]+)(ms|h|m|s)/g)
  return Math.round(
    terms.reduce((sum, [, count, unit = '']) => sum + Number(count) * (nanos[unit] ?? 0), 0),
  )
}

export function isSubscriptionLimit(error: unknown): boolean {
  // biome-ignore lint/plugin: the text is that of NATS
  return isError(error) && /maximum subscriptions/i.test(error.message)
}

/** Sorts what the client library throws. */
export function errorOfClient(place: string, error: unknown): Error {
  if (error instanceof Trouble || error instanceof ConsensusError) return error
  const reason = redactUrls(describeError(error))
  if (reason.includes('max_payload'))
    return tooLarge('the value is too large for NATS', 'raise its max_payload', error)
  if (/permissions violation/i.test(reason))
    return refused(place, `${reason}; allow the user this subject`, error)
  if (/authorization violation|authentication (expired|revoked)/i.test(reason))
    return new Trouble(
      'refused',
      `${reason}; check user, password, token, credentials and certificate`,
      error,
    )
  if (isSubscriptionLimit(error))
    return overLimit(
      place,
      { fact: reason, hint: 'raise the limit max_subscriptions of the server, account or user' },
      error,
    )
  // Another server may have room, and this one may have it later.
  if (/maximum (account active )?connections/i.test(reason))
    return new LimitTrouble(
      'down',
      `${reason}; raise the limit max_connections of the server or account`,
      error,
    )
  if (/maximum control line/i.test(reason))
    return new LimitTrouble(
      'unsure',
      `${reason}; raise the limit max_control_line of the server`,
      error,
    )
  if (/maximum payload/i.test(reason))
    return new LimitTrouble(
      'unsure',
      `${reason}; raise the limit max_payload of the account or user`,
      error,
    )
  if (/'tls'/.test(reason))
    return new Trouble('refused', `${reason}; turn TLS on there, or write nats://`, error)
  // The client wraps some failures of the socket.
  const { cause } = error as Error
  return troubleOfSocket(isError(cause) && 'code' in cause ? cause : error)
}
