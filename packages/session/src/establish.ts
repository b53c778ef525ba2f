// Begins a session on a byte stream, as its initiator or its responder, or refuses the stream.
// `Establishment` takes it from there.

import { describeError, withDeadline } from '@myelin/base'
import type { ByteStream } from '@myelin/transport'
import { Connection, type Phase } from './connection.ts'
import { SessionError, type SessionErrorCode } from './errors.ts'
import { Establishment, mayRoam, type Options, type Start, sendAlert } from './establishment.ts'
import { fitsEarly } from './handshake/early-data.ts'
import {
  awaitHandshake,
  beginHandshake,
  type InitiatorContext,
  resumeHandshake,
} from './handshake/handshake.ts'
import type { HandshakeContext } from './handshake/handshake-steps.ts'
import { ticketFor } from './handshake/resumed-handshake.ts'
import type { Ticket } from './handshake/resumptions.ts'
import { helloBytesMax } from './limits.ts'
import { abilitiesOver } from './negotiation.ts'
import { mayTellRelease } from './releases.ts'
import type { Session } from './session.ts'
import type {
  AcceptSessionOptions,
  DialSessionOptions,
  EarlyOffer,
  SessionEnvironment,
} from './session-options.ts'
import { firstSettings } from './session-settings.ts'

/**
 * Opens a session as the initiator. Rejects with a `SessionError`, after which the byte stream is
 * closed.
 */
export function dialSession(
  stream: ByteStream,
  environment: SessionEnvironment,
  options: DialSessionOptions,
): Promise<Session> {
  const { expected, staticKey, token, hybrid = true, early } = options
  let start: Start
  try {
    const context = {
      ...contextOf(environment, stream, options),
      expected,
      staticKey,
      token,
      hybrid,
    }
    const nowMs = environment.clock.wallMs()
    const ticket = ticketFor(context, nowMs)
    if (early !== undefined && ticket?.takesEarlyData === true && fitsEarly(early.message))
      return dialEarly(stream, environment, { ...options, early }, { context, ticket })
    const { send, next } =
      ticket === undefined
        ? beginHandshake(context, nowMs)
        : resumeHandshake(context, ticket, nowMs)
    start = { isInitiator: true, state: next, send }
  } catch (cause) {
    // The static key may come from the peer's own record, and may be one that gives no shared
    // secret.
    stream.destroy()
    const message = `cannot start the handshake: ${describeError(cause)}`
    return Promise.reject(new SessionError('SESSION_OPTION', message, { cause, kind: 'usage' }))
  }
  return new Establishment(stream, environment, options, start).outcome
}

/** The decision about the peer comes before the handshake here, because the message does, too. */
async function dialEarly(
  stream: ByteStream,
  environment: SessionEnvironment,
  options: DialSessionOptions & { readonly early: EarlyOffer },
  { context, ticket }: { readonly context: InitiatorContext; readonly ticket: Ticket },
): Promise<Session> {
  const { clock, handshakeTimeoutMs: timeoutMs } = environment
  const { early, signal } = options
  const { peer, credentials, postQuantumKey } = ticket
  const { remoteAddress } = stream
  const decide = async () => {
    const candidate = { peer, credentials, token: undefined, isInitiator: true, remoteAddress }
    const admission = await environment.authorize({ ...candidate, postQuantumKey })
    return admission.isAdmitted && early.isAllowed(admission) ? admission : undefined
  }
  // Without a decision in favour, the usual handshake follows, which reports the reason.
  const admitted = await withDeadline(decide(), {
    clock,
    timeoutMs,
    signal,
    what: 'the decision',
  }).catch(() => undefined)
  const data = admitted && { settings: firstSettings(environment), message: early.message }
  const { send, next } = resumeHandshake(context, ticket, clock.wallMs(), data)
  const start = { isInitiator: true, state: next, send, early: admitted && { ...early, admitted } }
  return await new Establishment(stream, environment, options, start).outcome
}

/**
 * Opens a session as the responder. Rejects with a `SessionError`, after which the byte stream is
 * closed.
 */
export function acceptSession(
  stream: ByteStream,
  environment: SessionEnvironment,
  options: AcceptSessionOptions,
): Promise<Session> {
  const state = awaitHandshake(contextOf(environment, stream, options))
  return new Establishment(stream, environment, options, { isInitiator: false, state }).outcome
}

function contextOf(
  environment: SessionEnvironment,
  stream: ByteStream,
  options: Options,
): HandshakeContext {
  const {
    keys,
    isMemoryPlain = false,
    requireHybrid,
    timestampWindowMs,
    nonces,
    newest,
    random,
    resumptions,
  } = environment
  const { channelBinding, transport } = stream
  const abilities = abilitiesOver(transport, environment.abilities, isMemoryPlain)
  const extensions = (abilities.extensions ?? []).filter(
    (name) =>
      (name !== 'roaming' || mayRoam(environment, options)) &&
      (name !== 'release' || mayTellRelease(transport)),
  )
  return {
    keys,
    record: environment.record(),
    companion: environment.companion,
    certificates: environment.credentials?.()?.encoded,
    delegation: environment.delegated?.()?.encoded,
    abilities: { ...abilities, extensions },
    requireHybrid,
    timestampWindowMs,
    nonces,
    newest,
    random,
    channelBinding,
    resumptions,
    isLoopback: environment.isLoopback,
    proofs: environment.postQuantum && { own: environment.postQuantum() },
  }
}

/** Refuses a peer before any handshake. It gets the number of the reason unencrypted. */
export function refuseStream(
  stream: ByteStream,
  code: SessionErrorCode,
  environment: SessionEnvironment,
): void {
  const phase: Phase = {
    packet: () => {},
    packetFault: () => {},
    threw: () => {},
    drained: () => {},
    ended: () => {},
    closed: () => {},
  }
  new Connection(stream, helloBytesMax, () => phase).stopReading()
  sendAlert(stream, code)
  environment.refused.add(stream)
}
