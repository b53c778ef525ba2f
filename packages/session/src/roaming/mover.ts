// Moves a session to a new connection (spec/session-protocol.md §3.7). The initiator dials again when its
// connection breaks, and the responder finds the session by the id in the first packet. There is
// one attempt. If it fails, the session ends with the error of the old connection. It also dials when
// its connection is silent; that one then stays in use until the responder has answered on the new one.

import {
  type Clock,
  concatBytes,
  describeError,
  emptyBytes,
  hexEncode,
  type Logger,
  withDeadline,
} from '@myelin/base'
import type { ByteStream } from '@myelin/transport'
import { encodePacket, packetHeaderBytes } from '@myelin/wire'
import { moveTimeoutMs, moveTrips, outageMs } from '../limits.ts'
import type { Session } from '../session.ts'
import { Line } from './line.ts'
import { MoveSecret, moveAnswerBytes } from './move-secret.ts'
import type { Continuation, RoamingOwner, RoamingStream } from './roaming-stream.ts'

/** Opens another connection to the same peer. */
export type Redial = (signal: AbortSignal) => Promise<ByteStream>

export interface MoverParts {
  readonly clock: Clock
  readonly logger: Logger
  readonly movers: Movers
  /** Decides on the peer again at another address. */
  isAdmittedAt(remoteAddress: string): Promise<boolean>
  readonly session: Session & Pick<RoamingOwner, 'acknowledge'>
  readonly stream: RoamingStream
  /** Undefined for the responder. */
  readonly redial: Redial | undefined
}

/** The accepted sessions of an agent that can move, by the id of their next move. */
export type Movers = Map<string, Mover>

interface Attempt {
  readonly stop: AbortController
  readonly isMoved: Promise<boolean>
}

export class Mover implements RoamingOwner {
  readonly #parts: MoverParts
  readonly #secret: MoveSecret
  #attempt: Attempt | undefined
  /** The connection on which a request waits for its answer. */
  #asked: Line | undefined

  constructor(parts: MoverParts) {
    this.#parts = parts
    this.#secret = new MoveSecret(parts.session.exportSecret('myelin move', emptyBytes))
    this.#register()
  }

  get session(): Session {
    return this.#parts.session
  }

  get isAsking(): boolean {
    return this.#asked !== undefined
  }

  acknowledge(bytes: number): void {
    this.#parts.session.acknowledge(bytes)
  }

  lost(error: Error): boolean {
    const { redial, stream, clock } = this.#parts
    if (redial === undefined) return false
    // A dial that began in the old network may never end.
    if (!this.isAsking) this.#attempt?.stop.abort()
    const { stop, isMoved } = (this.isAsking && this.#attempt) || this.#start(redial)
    const timer = clock.setTimer(this.#timeoutMs, () => stop.abort())
    void isMoved.then((is) => {
      timer.cancel()
      if (!is) stream.destroy(error)
    })
    return true
  }

  /**
   * A request cannot be taken back, and a peer whose process is blocked answers it late. So it has a
   * time limit only once the old connection shows that the peer runs.
   */
  async migrate(): Promise<boolean> {
    const { redial, stream, clock } = this.#parts
    if (redial === undefined) return false
    if (this.#attempt !== undefined) return true
    const { receivedBytes } = stream
    const isSilent = (): boolean => stream.receivedBytes === receivedBytes
    const { stop, isMoved } = this.#start(redial, isSilent)
    const check = (): void => {
      if (!this.isAsking) stop.abort()
      else if (isSilent()) timer = clock.setTimer(this.#timeoutMs, check)
      else timer = clock.setTimer(outageMs, () => stop.abort())
    }
    let timer = clock.setTimer(this.#timeoutMs, check)
    return await isMoved.finally(() => timer.cancel())
  }

  closed(): void {
    this.#attempt?.stop.abort()
    this.#unregister()
    this.#secret[Symbol.dispose]()
  }

  /**
   * Checks a request. Returns undefined if it is forged. Otherwise its id is used up, and the
   * result continues the session over the connection of the request, unless it returns false.
   */
  take(
    request: Uint8Array,
    binding: Uint8Array | undefined,
  ): ((line: Line) => boolean) | undefined {
    const peerBytes = this.#secret.read('request', request, binding)
    if (peerBytes === undefined) return undefined
    this.#unregister()
    return (line) => {
      const { stream } = this.#parts
      const answer = encodePacket(0, this.#secret.write('answer', stream.receivedBytes, binding))
      return this.#continueOn(line, peerBytes, { first: answer })
    }
  }

  get #timeoutMs(): number {
    return Math.max(moveTimeoutMs, moveTrips * (this.#parts.session.stats.roundTripMs ?? 0))
  }

  #start(redial: Redial, isWanted = (): boolean => true): Attempt {
    const { clock, logger, session } = this.#parts
    const stop = new AbortController()
    const { signal } = stop
    const moved = redial(signal).then(async (next) => {
      const isAdmitted = await this.#parts.isAdmittedAt(next.remoteAddress).catch(() => false)
      if (!isAdmitted) stop.abort(new Error(`the peer is not admitted at ${next.remoteAddress}`))
      if (!isWanted()) stop.abort()
      return this.#ask(new Line(next), signal)
    })
    const failed = (cause: unknown): boolean => {
      const reason = describeError(cause)
      logger.log('debug', 'session-move-failed', { agent: session.peer.agent, reason })
      return false
    }
    const isMoved = withDeadline(moved, { clock, signal, what: 'the move' })
      .then(() => true, failed)
      .finally(() => {
        if (this.#attempt?.stop === stop) this.#attempt = undefined
      })
    this.#attempt = { stop, isMoved }
    return this.#attempt
  }

  /** The peer's records follow its answer at once, so the line changes its owner within that call. */
  #ask(line: Line, signal: AbortSignal): Promise<void> {
    const { channelBinding } = line.stream
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const fail = (reason: string) => {
      if (this.#asked === line) this.#asked = undefined
      line.cut()
      reject(new Error(reason))
    }
    const onAbort = () => fail('the session has ended')
    const answerEnd = packetHeaderBytes + moveAnswerBytes
    let heard: Uint8Array = emptyBytes
    const data = (chunk: Uint8Array) => {
      heard = concatBytes(heard, chunk)
      if (heard.length < answerEnd) return
      const answer = heard.subarray(packetHeaderBytes, answerEnd)
      const peerBytes = this.#secret.read('answer', answer, channelBinding)
      if (
        peerBytes === undefined ||
        !this.#continueOn(line, peerBytes, { toldBytes: receivedBytes })
      )
        return fail('the answer does not continue the session')
      signal.removeEventListener('abort', onAbort)
      resolve()
      if (heard.length > answerEnd) line.data(heard.slice(answerEnd))
    }
    const refused = () => fail('the peer has refused it')
    line.open({ data, drain: () => {}, end: refused, closed: refused })
    const { receivedBytes } = this.#parts.stream
    signal.addEventListener('abort', onAbort, { once: true })
    if (signal.aborted) onAbort()
    else {
      this.#asked = line
      line.stream.write(
        encodePacket(0, this.#secret.write('request', receivedBytes, channelBinding)),
      )
    }
    return promise
  }

  #continueOn(line: Line, peerBytes: number, continuation: Continuation): boolean {
    const { stream, session, logger } = this.#parts
    if (!stream.canContinue(peerBytes)) return false
    this.#asked = undefined
    this.#secret.advance()
    this.#register()
    const { remoteAddress } = line.stream
    logger.log('info', 'session-moved', { agent: session.peer.agent, remoteAddress })
    stream.continueOn(line, peerBytes, continuation)
    return true
  }

  #register(): void {
    const { movers, redial } = this.#parts
    if (redial === undefined) movers.set(hexEncode(this.#secret.id), this)
  }

  #unregister(): void {
    this.#parts.movers.delete(hexEncode(this.#secret.id))
  }
}
