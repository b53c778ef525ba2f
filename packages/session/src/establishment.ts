// Turns a byte stream into a session. It runs the handshake, asks whether the peer is trusted,
// tells a refused peer the reason, and gives up when the time is over. Each attempt has exactly one
// outcome.

import { describeError, isPromise, type Timer } from '@myelin/base'
import { concealFields, wipe } from '@myelin/crypto'
import type { ByteStream } from '@myelin/transport'
import { encodePacket, type PacketFault } from '@myelin/wire'
import { beginProof, RoamingStream } from '#platform'
import { Connection, type Phase } from './connection.ts'
import { ownRefusal, refusal, SessionError, type SessionErrorCode } from './errors.ts'
import { decodeAlert, encodeAlert } from './handshake/alert.ts'
import type { AwaitingAccept, AwaitingFinish, AwaitingHello } from './handshake/handshake.ts'
import { type Established, forget, type HandshakeStep } from './handshake/handshake-steps.ts'
import type { Unproved } from './handshake/proof-parts.ts'
import type { AwaitingConfirmation, AwaitingResumption } from './handshake/resumed-handshake.ts'
import { LastingSession } from './lasting-session.ts'
import { handshakeBytesMax, helloBytesMax } from './limits.ts'
import { beginRoaming, takeMove } from './move-admission.ts'
import type { AwaitingProof } from './post-quantum/proof.ts'
import { moveIdOf } from './roaming/move-secret.ts'
import type { Redial } from './roaming/mover.ts'
import type { Session } from './session.ts'
import type {
  AcceptSessionOptions,
  Admission,
  Admitted,
  DialSessionOptions,
  EarlyOffer,
  SessionEnvironment,
  SessionHandlers,
} from './session-options.ts'

export type Options = DialSessionOptions | AcceptSessionOptions

export function mayRoam({ abilities }: SessionEnvironment, options: Options): boolean {
  const { redial, isRoaming }: Partial<DialSessionOptions & AcceptSessionOptions> = options
  const isWanted = redial !== undefined || isRoaming === true
  return isWanted && abilities.extensions?.includes('roaming') === true
}

type State =
  | AwaitingAccept
  | AwaitingHello
  | AwaitingFinish
  | AwaitingResumption<AwaitingAccept>
  | AwaitingConfirmation
  | AwaitingProof

export interface Start {
  readonly isInitiator: boolean
  readonly state: State
  readonly send?: Uint8Array
  /** Set if `send` has early data. */
  readonly early?: (EarlyOffer & { readonly admitted: Admitted }) | undefined
}

export function sendAlert(stream: ByteStream, code: SessionErrorCode): void {
  const alert = encodeAlert(code)
  if (alert === undefined) return
  stream.write(alert)
  stream.end()
}

export class Establishment implements Phase {
  readonly outcome: Promise<Session>
  readonly #environment: SessionEnvironment
  readonly #handlers: SessionHandlers
  readonly #isInitiator: boolean
  readonly #connection: Connection
  readonly #timer: Timer
  readonly #signal: AbortSignal | undefined
  readonly #accepting: Partial<AcceptSessionOptions>
  readonly #early: Start['early']
  readonly #redial: Redial | undefined
  readonly #channelBinding: Uint8Array | undefined
  readonly #onAbort = () => {
    const cause: unknown = this.#signal?.reason
    if (cause instanceof SessionError) this.#refuse(cause)
    else this.#fail(refusal('SESSION_LOST', { detail: 'aborted', cause, kind: 'recoverable' }))
  }
  #state: State | undefined
  /** The session is open on this side, but the peer has not confirmed it yet. */
  #session: LastingSession | undefined
  /** What the session leaves for the next one once it is confirmed. */
  #established: Established | undefined
  #resolve!: (session: Session) => void
  #reject!: (error: SessionError) => void
  #isSettled = false
  #isGreeted = false

  constructor(stream: ByteStream, environment: SessionEnvironment, options: Options, start: Start) {
    this.#environment = environment
    this.#handlers = options.handlers
    this.#isInitiator = start.isInitiator
    this.#state = start.state
    this.#early = start.early
    this.#redial = 'redial' in options ? options.redial : undefined
    this.#channelBinding = stream.channelBinding
    this.#signal = options.signal
    this.#accepting = start.isInitiator ? {} : options
    this.outcome = new Promise((resolve, reject) => {
      this.#resolve = resolve
      this.#reject = reject
    })
    const { handshakeTimeoutMs, paddedHandshakeTimeoutMs = handshakeTimeoutMs } = environment
    const timeoutMs = stream.isPadded ? paddedHandshakeTimeoutMs : handshakeTimeoutMs
    this.#timer = environment.clock.setTimer(timeoutMs, () => {
      this.#refuse(refusal('SESSION_HANDSHAKE_TIMEOUT', { kind: 'recoverable' }))
    })
    const payloadBytesMax = start.isInitiator ? handshakeBytesMax : helloBytesMax
    const used = mayRoam(environment, options)
      ? new RoamingStream(stream, environment.clock)
      : stream
    this.#connection = new Connection(used, payloadBytesMax, () => this)
    if (start.send !== undefined) used.write(encodePacket(0, start.send))
    options.signal?.addEventListener('abort', this.#onAbort, { once: true })
    if (options.signal?.aborted) this.#onAbort()
  }

  packet(flags: number, _header: Uint8Array, payload: Uint8Array): void {
    const alert = decodeAlert(flags, payload)
    if (alert !== undefined) {
      this.#alerted(alert)
      return
    }
    const state = this.#state
    if (state === undefined) {
      // A correct peer sends nothing while the decision is pending.
      this.#refuse(refusal('SESSION_HANDSHAKE_MALFORMED', { detail: 'data before the answer' }))
      return
    }
    if (flags !== 0) {
      this.#refuse(refusal('SESSION_HANDSHAKE_MALFORMED', { detail: 'unexpected packet flags' }))
      return
    }
    const moveId = this.#isGreeted || this.#isInitiator ? undefined : moveIdOf(payload)
    const code = this.#isGreeted ? undefined : this.#greet()
    if (code !== undefined) this.#refuse(refusal(code, { kind: 'recoverable' }))
    else if (moveId !== undefined) this.#move(moveId, payload)
    else this.#take(state.receive(payload, this.#environment.clock.wallMs()))
  }

  #move(id: Uint8Array, request: Uint8Array): void {
    this.#state = undefined
    void takeMove(this.#environment, {
      id,
      request,
      stream: this.#connection.stream,
      channelBinding: this.#channelBinding,
      isOver: () => this.#isSettled,
      refuse: (error) => this.#refuse(error),
      moved: (session) => {
        this.#settle()
        this.#resolve(session)
      },
    })
  }

  /** Called when the first message has arrived. The following ones may be longer. */
  #greet(): SessionErrorCode | undefined {
    this.#isGreeted = true
    this.#connection.payloadBytesMax = handshakeBytesMax
    return this.#accepting.greeted?.()
  }

  packetFault(fault: PacketFault): void {
    this.#refuse(refusal('SESSION_HANDSHAKE_MALFORMED', { detail: fault }))
  }

  threw(cause: unknown): void {
    this.#refuse(refusal('SESSION_INTERNAL', { detail: describeError(cause), cause }))
  }

  drained(): void {}

  ended(): void {
    this.#fail(
      refusal('SESSION_LOST', {
        detail: 'the peer hung up during the handshake',
        kind: 'recoverable',
      }),
    )
  }

  closed(error?: Error): void {
    this.#fail(
      refusal('SESSION_LOST', {
        detail: error?.message ?? 'during the handshake',
        cause: error,
        kind: 'recoverable',
      }),
    )
  }

  #take(step: HandshakeStep<State>): void {
    if (step.kind === 'failed') {
      this.#refuse(step.error)
    } else if (step.kind === 'continue') {
      this.#state = step.next
      this.#connection.stream.write(encodePacket(0, step.send))
    } else {
      this.#state = undefined
      const { established, send } = step
      if (established.unproved) void this.#prove(established, established.unproved, send)
      else if (!this.#isInitiator) this.#admitAsResponder(established, send)
      else if (established.early === undefined)
        this.#admitAsInitiator(established, send as Uint8Array)
      else this.#openEarly(established, this.#early as NonNullable<Start['early']>)
    }
  }

  /** A side has shown a post-quantum key, so the handshake goes on until that is proved. */
  async #prove(established: Established, unproved: Unproved, finish?: Uint8Array): Promise<void> {
    const { peer, credentials } = established
    const { remoteAddress } = this.#connection.stream
    const candidate = { peer, credentials, token: undefined, isInitiator: true, remoteAddress }
    const screen = (postQuantumKey: string | undefined) =>
      this.#environment.authorize({ ...candidate, postQuantumKey, isProofPending: true })
    try {
      const nowMs = this.#environment.clock.wallMs()
      const step = await beginProof(established, { unproved, finish, nowMs, screen })
      if (!this.#isSettled) this.#take(step)
      else if (step.kind === 'continue') step.next.dispose()
    } catch (cause) {
      forget(established)
      this.threw(cause)
    }
  }

  /** `accept` is left to send if the first packet had early data. */
  #admitAsResponder(established: Established, accept: Uint8Array | undefined): void {
    if (accept !== undefined) this.#connection.stream.write(encodePacket(0, accept))
    this.#admit(established, (session) => {
      this.#accept(session)
      if (established.early !== undefined) session.takeEarly(established.early)
    })
  }

  /** The responder has the message, and its answer may follow in the same chunk. */
  #openEarly(established: Established, early: NonNullable<Start['early']>): void {
    const session = this.#open(established, early.admitted)
    this.#awaitConfirmation(session)
    const answer = session.sentEarly(early.message, early.request ?? {})
    // A caller whose dial fails never looks at the answer.
    answer?.catch(() => {})
    early.taken(session, answer)
  }

  /** The initiator decides about the responder before it reveals its own identity. */
  #admitAsInitiator(established: Established, finish: Uint8Array): void {
    this.#admit(established, (session) => this.#awaitConfirmation(session), finish)
  }

  #accept(session: LastingSession): void {
    session.accept()
    this.#accepting.admitted?.(session.peer.agent)
    this.#awaitConfirmation(session)
  }

  /**
   * The session is confirmed when the peer's settings arrive in it. A refusal arrives in it, too.
   */
  #awaitConfirmation(session: LastingSession): void {
    session.confirmed.then(
      () => this.#finish(session),
      (error: SessionError) => this.#fail(error),
    )
  }

  #admit(
    established: Established,
    then: (session: LastingSession) => void,
    send?: Uint8Array,
  ): void {
    const { stream } = this.#connection
    const { peer, credentials, token, postQuantumKey } = established
    const { remoteAddress } = stream
    const candidate = concealFields(
      { peer, credentials, token, postQuantumKey, isInitiator: this.#isInitiator, remoteAddress },
      'token',
    )
    const decide = (admission: Admission) => {
      if (this.#isSettled) {
        forget(established)
        return
      }
      if (!admission.isAdmitted) {
        this.#refuseSealed(established, ownRefusal(admission))
        return
      }
      if (send !== undefined) stream.write(encodePacket(0, send))
      then(this.#open(established, admission))
    }
    const undecided = (cause: unknown) => {
      const error = refusal('SESSION_INTERNAL', {
        cause,
        detail: 'the decision on the peer failed',
      })
      if (this.#isSettled) forget(established)
      else this.#refuseSealed(established, error)
    }
    let decision: Admission | Promise<Admission>
    try {
      decision = this.#environment.authorize(candidate)
    } catch (cause) {
      undecided(cause)
      return
    }
    if (isPromise(decision)) decision.then(decide, undecided)
    else decide(decision)
  }

  #open(established: Established, admission: Admitted): LastingSession {
    this.#environment.newest.note(established.peer)
    const session = new LastingSession(this.#environment, this.#connection, established, {
      isInitiator: this.#isInitiator,
      admission,
      handlers: this.#handlers,
    })
    this.#session = session
    this.#established = established
    return session
  }

  /** A responder's refusal is sent inside the new session, so that it is authenticated. */
  #refuseSealed(established: Established, error: SessionError): void {
    if (this.#isInitiator) {
      forget(established)
      this.#refuse(error)
      return
    }
    if (established.resumption !== undefined) wipe(established.resumption.secret)
    const silent: SessionHandlers = { message: () => {}, stream: () => {}, closed: () => {} }
    const session = new LastingSession(this.#environment, this.#connection, established, {
      isInitiator: false,
      admission: { isAdmitted: true, roles: [] },
      handlers: silent,
    })
    session.refuse(error)
    this.#fail(error)
  }

  #alerted(code: SessionErrorCode): void {
    this.#fail(refusal(code, { isUnauthenticated: true, detail: 'as the peer says' }))
    this.#connection.stream.destroy()
  }

  /** Tells the peer the reason, unencrypted if there is no session yet, and disconnects. */
  #refuse(error: SessionError): void {
    if (this.#isSettled) return
    if (this.#session === undefined) sendAlert(this.#connection.stream, error.code)
    else this.#session.refuse(error)
    this.#fail(error)
    this.#linger()
  }

  /** Lets the alert leave, and then closes the connection whatever the peer does. */
  #linger(): void {
    this.#environment.refused.add(this.#connection.stream)
  }

  #finish(session: LastingSession): void {
    if (!this.#settle()) return
    beginRoaming(this.#environment, session, this.#connection.stream, this.#redial)
    const established = this.#established as Established
    if (established.resumption !== undefined)
      this.#environment.resumptions?.keep(established, established.resumption, this.#isInitiator)
    this.#resolve(session)
  }

  #fail(error: SessionError): void {
    if (!this.#settle()) return
    if (this.#established?.resumption !== undefined) wipe(this.#established.resumption.secret)
    this.#state?.dispose()
    this.#state = undefined
    if (this.#connection.phase === this) this.#connection.stopReading()
    if (error.code === 'SESSION_LOST') this.#connection.stream.destroy()
    const { logger } = this.#environment
    const { remoteAddress } = this.#connection.stream
    // Strangers decide how often this happens, so it is not a warning. The caller counts failures.
    const level = this.#isInitiator ? 'warn' : 'debug'
    logger.log(level, 'handshake-failed', {
      code: error.code,
      remoteAddress,
      reason: error.message,
    })
    this.#reject(error)
  }

  #settle(): boolean {
    if (this.#isSettled) return false
    this.#isSettled = true
    this.#timer.cancel()
    this.#signal?.removeEventListener('abort', this.#onAbort)
    return true
  }
}
