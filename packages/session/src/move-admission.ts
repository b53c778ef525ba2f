// Both sides decide on their peer again when its session moves to another address.

import { hexEncode } from '@myelin/base'
import type { ByteStream } from '@myelin/transport'
import { Mover, RoamingStream } from '#platform'
import { refusal, type SessionError } from './errors.ts'
import type { LastingSession } from './lasting-session.ts'
import type { Redial } from './roaming/mover.ts'
import type { Session } from './session.ts'
import type { Admission, SessionEnvironment } from './session-options.ts'

/** A new connection whose first packet asks to go on with an open session. */
export interface MoveAttempt {
  readonly id: Uint8Array
  readonly request: Uint8Array
  readonly stream: ByteStream
  readonly channelBinding: Uint8Array | undefined
  isOver(): boolean
  moved(session: Session): void
  refuse(error: SessionError): void
}

/** Lets a confirmed session move later, if both sides have agreed on that. */
export function beginRoaming(
  environment: SessionEnvironment,
  session: LastingSession,
  stream: ByteStream,
  redial: Redial | undefined,
): void {
  if (!(stream instanceof RoamingStream)) return
  const { clock, logger, movers } = environment
  const isAdmittedAt = addressCheck(environment, session)
  const parts = { clock, logger, movers, session, stream, isAdmittedAt, redial }
  const canMove = session.isOpen && session.agreement.extensions?.includes('roaming')
  stream.begin(canMove ? new Mover(parts) : undefined)
}

export async function takeMove(
  environment: SessionEnvironment,
  attempt: MoveAttempt,
): Promise<void> {
  const { id, request, stream, channelBinding } = attempt
  const mover = environment.movers.get(hexEncode(id))
  const continueOn = stream instanceof RoamingStream && mover?.take(request, channelBinding)
  if (!continueOn || mover === undefined) {
    attempt.refuse(refusal('SESSION_HANDSHAKE_DECRYPT', { detail: 'no such session can move' }))
    return
  }
  const { session } = mover
  const deciding = admissionAt(environment, session, stream.remoteAddress)
  const admission = await deciding.catch(() => undefined)
  const isWanted = admission?.isAdmitted === true && !attempt.isOver()
  if (isWanted && continueOn(stream.line)) {
    attempt.moved(session)
    return
  }
  const code = admission?.isAdmitted === false ? admission.code : 'SESSION_GOING_AWAY'
  // The peer has left the old connection, and makes no second attempt.
  session.expel(code, 'it could not move to another connection')
  attempt.refuse(refusal(code))
}

async function admissionAt(
  environment: SessionEnvironment,
  session: Session,
  remoteAddress: string,
): Promise<Admission> {
  const { peer, credentials, postQuantumKey, isInitiator } = session
  const candidate = { peer, credentials, postQuantumKey, isInitiator, remoteAddress }
  return await environment.authorize({ ...candidate, token: undefined })
}

/** The result lives as long as the session, so it is made where it keeps nothing else in memory. */
function addressCheck(
  environment: SessionEnvironment,
  session: Session,
): (remoteAddress: string) => Promise<boolean> {
  return async (address) =>
    address === session.remoteAddress ||
    (await admissionAt(environment, session, address)).isAdmitted
}
