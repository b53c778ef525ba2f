// What the failures of NATS mean, and their mends. The numbers are those of `server/errors.json` in
// the source of nats-server.

import { describeError, redactUrls } from '@myelin/base'
import { ConsensusError } from '@myelin/consensus'
import { refused, Trouble, tooLarge, troubleOfSocket } from './trouble.ts'

export const natsCodes = {
  messageMissing: 10037,
  streamMissing: 10059,
  wrongLastSequence: 10071,
} as const

const limitMend = 'raise the limit of the bucket, the account or the server'
const mends: ReadonlyMap<number, string> = new Map([
  ...[10002, 10023, 10026, 10027, 10028, 10047, 10113].map((code) => [code, limitMend] as const),
  [10039, 'enable JetStream for the account'],
  [10065, 'choose another bucket in the address'],
  [10076, 'start the server with -js'],
  [10109, 'choose another bucket in the address'],
])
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

export function hasCode(error: unknown, code: number): boolean {
  return error instanceof JetStreamFault && error.code === code
}

export function errorOfJetStream(place: string, code: number, description: string): Error {
  if (code === messageTooLarge)
    return tooLarge(`the value is too large for NATS (${description}); raise its max_msg_size`)
  const isFull = code === storeFailed && /maximum/.test(description)
  const mend = isFull ? limitMend : mends.get(code)
  if (mend === undefined) return new JetStreamFault(code, description)
  return refused(place, `${description}; ${mend}`)
}

/** Sorts what the client library throws. */
export function errorOfClient(place: string, error: unknown): Error {
  if (error instanceof Trouble || error instanceof ConsensusError) return error
  const reason = redactUrls(describeError(error))
  if (reason.includes('max_payload'))
    return tooLarge('the value is too large for NATS; raise its max_payload', error)
  if (/permissions violation/i.test(reason))
    return refused(place, `${reason}; allow the user this subject`, error)
  if (/authorization violation|authentication (expired|revoked)/i.test(reason))
    return new Trouble('refused', `${reason}; check user, password and certificate`, error)
  if (/'tls'/.test(reason))
    return new Trouble('refused', `${reason}; turn TLS on there, or write nats://`, error)
  if (/no responders/i.test(reason))
    return new Trouble('unsure', 'the bucket has no leader, or JetStream is off (-js)', error)
  // The client wraps some failures of the socket.
  const { cause } = error as Error
  return troubleOfSocket(cause instanceof Error && 'code' in cause ? cause : error)
}
