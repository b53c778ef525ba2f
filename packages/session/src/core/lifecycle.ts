// Whether a session is confirmed, open, closing or closed. A session ends once, with one reason,
// whichever side ends it. Control frames leave from here, because none may follow the close frame.

import { describeError, type Timer } from '@myelin/base'
import { encodeFrame } from '@myelin/wire'
import { RoamingStream } from '#platform'
import type { Connection } from '../connection.ts'
import {
  closeCodes,
  codeOfNumber,
  outdatedPeer,
  refusal,
  SessionError,
  type SessionErrorCode,
} from '../errors.ts'
import { decodeAlert } from '../handshake/alert.ts'
import { controlBacklogBytesMax } from '../limits.ts'
import type { Sender } from '../messages/sender.ts'
import type { RecordWriter } from '../records/record-writer.ts'
import type { Session } from '../session.ts'
import type { SessionEnvironment } from '../session-options.ts'
import { CloseDrain, type CloseDrainParts } from './close-drain.ts'

export interface LifecycleParts extends CloseDrainParts {
  readonly environment: SessionEnvironment
  readonly owner: CloseDrainParts['owner'] & Pick<Session, 'peer'>
  readonly connection: Connection
  readonly writer: RecordWriter
  readonly sender: Sender
  readonly session: {
    /** Sends what waits, and calls `finishClosing` once nothing does. */
    pump(): void
    dispose(reason: SessionError): void
    reportEnd(reason: SessionError): void
  }
}

export class Lifecycle {
  /** Whether the peer has accepted the session. */
  isConfirmed = false
  /** Set while the session closes. */
  drain: CloseDrain | undefined
  /** What closing has left behind. */
  undeliveredBytes = 0
  readonly #parts: LifecycleParts
  /** Created when a caller waits for it. */
  #gone: PromiseWithResolvers<void> | undefined
  #isGone = false
  #confirmation: PromiseWithResolvers<void> | undefined
  #state: 'open' | 'closing' | 'closed' = 'open'
  #error: SessionError | undefined
  /** Runs from early data until the initiator's first record, which shows that it is there. */
  #proofDue: Timer | undefined

  constructor(parts: LifecycleParts) {
    this.#parts = parts
  }

  get isOpen(): boolean {
    return this.#state === 'open'
  }

  get isClosing(): boolean {
    return this.#state === 'closing'
  }

  get isClosed(): boolean {
    return this.#state === 'closed'
  }

  /** Whether the peer's settings have still to arrive in a record. */
  get awaitsSettings(): boolean {
    return !this.isConfirmed || this.#proofDue !== undefined
  }

  /** Resolves when the peer has accepted the session, and rejects when it has refused. */
  get confirmed(): Promise<void> {
    this.#confirmation ??= Promise.withResolvers<void>()
    return this.#confirmation.promise
  }

  /** Throws the error that has ended the session. */
  requireOpen(): void {
    if (this.#state === 'open') return
    const cause = this.#error
    throw refusal(cause?.code ?? 'SESSION_CLOSED', { cause, kind: 'recoverable' })
  }

  /** Called for early data, which anyone may have sent again. */
  awaitProof(): void {
    const { clock, handshakeTimeoutMs } = this.#parts.environment
    this.#proofDue = clock.setTimer(handshakeTimeoutMs, () =>
      this.fail('SESSION_HANDSHAKE_TIMEOUT'),
    )
  }

  proved(): void {
    this.#proofDue?.cancel()
    this.#proofDue = undefined
  }

  announceConfirmed(): void {
    this.#confirmation?.resolve()
    this.#confirmation = undefined
  }

  control(frame: Uint8Array): void {
    if (this.#state === 'closed') return
    this.#parts.writer.control(frame)
    const { stream } = this.#parts.connection
    if (this.#parts.writer.isBlocked && stream.bufferedBytes > controlBacklogBytesMax)
      this.fail('SESSION_FLOW_CONTROL', 'the peer does not read the answers that it causes')
  }

  /** Stops without an end, because the session continues in other parts after its rest. */
  rest(): void {
    this.#state = 'closed'
  }

  close(
    code: 'SESSION_CLOSED' | 'SESSION_GOING_AWAY' = 'SESSION_CLOSED',
    reason = '',
  ): Promise<void> {
    if (this.#state === 'open') {
      this.#state = 'closing'
      this.#error = refusal(code, {
        detail: reason,
        kind: 'recoverable',
        reason: reasonOfClose(reason),
      })
      this.#parts.sender.shared?.end()
      this.#parts.sender.scheduler.isClosing = true
      this.drain = new CloseDrain(this.#parts, () => this.finishClosing())
      this.#parts.session.pump()
    }
    this.#gone ??= Promise.withResolvers<void>()
    if (this.#isGone) this.#gone.resolve()
    return this.#gone.promise
  }

  finishClosing(): void {
    if (this.#state !== 'closing' || this.#error === undefined) return
    const { stream } = this.#parts.connection
    // A peer that closes at the same time gets no pong any more.
    if (stream instanceof RoamingStream) stream.acknowledgeNow()
    if (this.isClosing) this.#sayGoodbye(this.#error)
  }

  /** Ends the session because the peer broke the protocol or is gone. */
  fail(code: SessionErrorCode, detail?: string): void {
    this.#parts.sender.shared?.end()
    if (this.#state === 'closed') return
    this.#sayGoodbye(refusal(code, detail === undefined ? {} : { detail }))
  }

  /** Ends the session because the peer's release is too old. The peer shows the reason to its user. */
  refuseOutdated(release: string): void {
    const reason = `your Myelin ${release} is too old; upgrade it to 0.4.0 or later`
    this.#sayGoodbye(outdatedPeer(this.#parts.owner.peer.agent, release), reason)
  }

  check(code: SessionErrorCode | undefined): void {
    if (code !== undefined) this.fail(code)
  }

  threw(cause: unknown): void {
    this.#parts.sender.shared?.end()
    if (this.#state === 'closed') return
    const message = `this agent failed to read what the peer sent (${describeError(cause)})`
    this.#sayGoodbye(new SessionError('SESSION_INTERNAL', message, { cause }))
  }

  closeReceived(number: number, reason: string): void {
    if (this.#state === 'closed') return
    const detail = reason === '' ? 'as the peer says' : `the peer says: ${reason}`
    const code = codeOfNumber(number)
    // Only an agent that closes goes away without a text.
    const why =
      code === 'SESSION_GOING_AWAY' && reason === '' ? 'peer_stopped' : reasonOfClose(reason)
    this.#end(refusal(code, { detail, kind: 'recoverable', reason: why }))
    this.#parts.connection.stream.end()
    this.#lingerThenDestroy()
  }

  /**
   * Before the peer has confirmed the session, an alert may be its refusal of the last handshake
   * message, which it cannot send in another way. After that, any machine on the way may have sent
   * it, so it changes nothing.
   */
  clearPacket(flags: number, payload: Uint8Array): void {
    const code = decodeAlert(flags, payload)
    if (code === undefined) {
      this.fail('SESSION_PROTOCOL', 'an unencrypted packet')
    } else if (!this.isConfirmed) {
      this.#end(refusal(code, { isUnauthenticated: true, detail: 'as the peer says' }))
      this.#parts.connection.stream.destroy()
    }
  }

  ended(): void {
    this.#end(refusal('SESSION_LOST', { detail: 'the peer hung up', kind: 'recoverable' }))
    this.#parts.connection.stream.end()
  }

  closed(error?: Error): void {
    this.#end(
      refusal('SESSION_LOST', { detail: error?.message ?? '', cause: error, kind: 'recoverable' }),
    )
    this.#isGone = true
    this.#gone?.resolve()
  }

  #sayGoodbye(error: SessionError, reason = ''): void {
    this.#parts.writer.control(encodeFrame.close(closeCodes[error.code], reason))
    this.#parts.writer.flush()
    this.#end(error)
    this.#parts.connection.stream.end()
    this.#lingerThenDestroy()
  }

  /** Gives the last bytes some time to leave, whatever the peer does. */
  #lingerThenDestroy(): void {
    const { ended, refused } = this.#parts.environment
    const lingering = this.isConfirmed ? ended : refused
    lingering.add(this.#parts.connection.stream)
  }

  /** The session is over, no matter which side ended it. Nothing is delivered after this. */
  #end(error: SessionError): void {
    if (this.#state === 'closed') return
    const queuedBytes = this.drain?.end() ?? 0
    this.undeliveredBytes = queuedBytes
    if (queuedBytes > 0)
      this.#parts.environment.logger.log('warn', 'messages-unsent', { queuedBytes })
    this.#state = 'closed'
    this.#error ??= error
    this.#proofDue?.cancel()
    this.#parts.session.dispose(this.#error)
    this.#confirmation?.reject(this.#error)
    // If the session never opened, `dialSession` or `acceptSession` reports the error.
    if (this.isConfirmed) this.#parts.session.reportEnd(this.#error)
  }
}

/** The text of a close frame begins with this word if a pool has made room (spec/session-protocol.md). */
function reasonOfClose(text: string): 'evicted' | undefined {
  return text.startsWith('evicted: ') ? 'evicted' : undefined
}
