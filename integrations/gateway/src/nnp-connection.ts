// One connection of the neural network protocol (spec/neural-network-protocol.md), over a TLS stream whose peer showed
// a certificate. The side that dialled introduces itself, and the other side accepts or refuses it.
// Then both send data of layers, heartbeats and errors, until one side disconnects.
//
// A peer is what its certificate says, never what its handshake claims. A peer of another network
// is refused, and of the capabilities that it claims only those count that the certificate grants.

import { describeError, type Timer } from '@myelin/base'
import type { Gate } from '@myelin/guard'
import { capabilityText } from '@myelin/identity'
import type { ByteStream } from '@myelin/transport'
import {
  decodeNnpPayload,
  encodeNnp,
  type NnpDecoder,
  type NnpFault,
  type NnpMessage,
  type NnpPacket,
  type NnpType,
} from '@myelin/wire'
import { GatewayError } from './errors.ts'
import * as limits from './limits.ts'
import type { NnpCandidate, NnpGrant, NnpParts, NnpPeer } from './nnp-ports.ts'

/** The types of messages that go to the agent's handlers. */
export type NnpDataType = 'forward-data' | 'backward-data' | 'hebbian-data' | 'weight-sync'

const isData: Readonly<Record<NnpType, boolean>> = {
  handshake: false,
  'handshake-ack': false,
  'forward-data': true,
  'backward-data': true,
  'hebbian-data': true,
  'weight-sync': true,
  heartbeat: false,
  disconnect: false,
  error: false,
}

type ConnectionFault =
  | 'nnp_handshake_timeout'
  | 'nnp_out_of_turn'
  /** Heartbeats, errors and other control messages come faster than messages may. */
  | 'nnp_too_many'
  /** Something has thrown while this side worked on the connection. */
  | 'nnp_internal'

/**
 * The code of the error packet for a peer that broke the protocol. Refused messages get the codes
 * of the fabric.
 */
const protocolError = 400

export interface NnpConnectionParts extends NnpParts {
  readonly stream: ByteStream
  readonly decoder: NnpDecoder
  readonly grant: NnpGrant
  readonly isDialler: boolean
  opened(connection: NnpConnection): void
  closed(connection: NnpConnection): void
}

export class NnpConnection {
  readonly #parts: NnpConnectionParts
  readonly #ready = Promise.withResolvers<NnpPeer>()
  #peer: NnpPeer | undefined
  #gate: Gate | undefined
  #sequence = 0n
  #timer: Timer | undefined
  #isEnded = false
  /**
   * How many heartbeats this side has sent since the peer's last one; undefined until the peer has
   * sent one.
   */
  #beatsMissed: number | undefined
  #isPaused = false
  #waitingMessages = 0
  #waitingBytes = 0
  #room: PromiseWithResolvers<void> | undefined

  constructor(parts: NnpConnectionParts) {
    this.#parts = parts
    // The side that accepts a connection does not wait for this promise.
    this.#ready.promise.catch(() => {})
    const { stream, decoder, clock, own, isDialler } = parts
    this.#timer = clock.setTimer(limits.nnpHandshakeMs, () => this.#fail('nnp_handshake_timeout'))
    stream.attach({
      data: (chunk) =>
        this.#guarded(() => {
          const fault = decoder.push(chunk, (packet) => this.#take(packet))
          if (fault !== undefined) this.#fail(fault)
        }),
      drain: () => this.#drained(),
      end: () => this.end('the peer has ended the connection'),
      closed: (error) => this.#closed(error),
    })
    if (isDialler) this.#write({ type: 'handshake', payload: own })
  }

  /** Resolves when both sides have accepted each other. Rejects with `GATEWAY_REFUSED`. */
  get ready(): Promise<NnpPeer> {
    return this.#ready.promise
  }

  /** The peer; undefined until `ready` resolves. */
  get peer(): NnpPeer | undefined {
    return this.#peer
  }

  get grant(): NnpGrant {
    return this.#parts.grant
  }

  /**
   * Resolves when the connection has taken the message. Throws `GATEWAY_FORBIDDEN` or
   * `GATEWAY_CLOSED`.
   */
  async send(message: NnpMessage): Promise<void> {
    if (this.#gate === undefined || this.#isEnded) throw closedError()
    const verdict = this.#gate.outgoing(message.type)
    if (verdict !== 'allowed') {
      const reason = `the rules do not let this agent send ${message.type} to the peer: ${verdict}`
      throw new GatewayError('GATEWAY_FORBIDDEN', reason, { kind: 'usage' })
    }
    while (this.#room !== undefined) await this.#room.promise
    if (this.#isEnded) throw closedError()
    this.#write(message)
  }

  /** Asks again whether the peer is admitted, and ends the connection if it is not. */
  recheck(): void {
    const { stream, admission, isDialler } = this.#parts
    this.#guarded(() => {
      const grant = admission.admit(candidateOf(stream, isDialler))
      if (!grant.ok) this.#refuse(grant.fault)
    })
  }

  /** Sends a disconnect message with the reason, and ends the connection. */
  end(reason: string): void {
    if (this.#isEnded) return
    if (this.#peer !== undefined) this.#write({ type: 'disconnect', payload: { reason } })
    this.#finish(reason)
  }

  /** Whatever the work throws ends this connection, and nothing else. */
  #guarded(work: () => void): void {
    try {
      work()
    } catch (error) {
      const { logger, grant } = this.#parts
      logger.log('warn', 'nnp-failed', { agent: grant.agent, reason: describeError(error) })
      this.#fail('nnp_internal')
    }
  }

  #take(packet: NnpPacket): boolean {
    if (this.#isEnded) return false
    if (isData[packet.type] && this.#gate !== undefined) {
      this.#deliver(packet, this.#gate)
      return true
    }
    const { type, payload } = packet
    const decoded = decodeNnpPayload(type, payload)
    // Control messages of an admitted peer count towards its rates as well.
    if (this.#gate?.metered(type, payload.length) === false) this.#fail('nnp_too_many')
    else if (decoded.ok) this.#control(decoded.value)
    else this.#fail(decoded.fault)
    return !this.#isEnded
  }

  #control(message: NnpMessage): void {
    const { log, isDialler, grant } = this.#parts
    const { agent } = grant
    const isOpen = this.#peer !== undefined
    if (message.type === 'handshake' && !isDialler && !isOpen) {
      const { network, name, layers, capabilities } = message.payload
      if (network !== grant.network) this.#refuse('network_mismatch')
      else this.#open({ name, layers, claimed: capabilities })
    } else if (message.type === 'handshake-ack' && isDialler && !isOpen) {
      const { network, isAccepted } = message.payload
      if (!isAccepted) this.#finish('the peer does not accept us')
      else if (network !== grant.network) this.#refuse('network_mismatch')
      else this.#open({ name: '', layers: [], claimed: grant.capabilities })
    } else if (message.type === 'heartbeat' && isOpen) this.#beatsMissed = 0
    else if (message.type === 'disconnect') this.#finish(`the peer left: ${message.payload.reason}`)
    else if (message.type === 'error') {
      const detail = `code ${message.payload.code}`
      log.record({ kind: 'nnp-error-received', severity: 'warning', agent, detail })
    } else this.#fail('nnp_out_of_turn')
  }

  #open(said: { name: string; layers: readonly number[]; claimed: number }): void {
    const { stream, grant, own, isDialler, log, clock, decoder, opened } = this.#parts
    const { agent, network } = grant
    const { name, layers, claimed } = said
    const capabilities = (claimed & grant.capabilities) >>> 0
    if (capabilities !== claimed) {
      const detail = `claims ${capabilityText(claimed)}, has ${capabilityText(grant.capabilities)}`
      log.record({ kind: 'capabilities-overclaimed', severity: 'warning', agent, detail })
    }
    const { remoteAddress } = stream
    this.#peer = { agent, network, name, layers, capabilities, remoteAddress }
    this.#gate = grant.gate(capabilities)
    decoder.payloadBytesMax = undefined
    if (!isDialler) {
      const payload = { network: own.network, isAccepted: true }
      this.#write({ type: 'handshake-ack', payload })
    }
    this.#timer?.cancel()
    this.#timer = clock.setTimer(limits.nnpHeartbeatMs, this.#beat)
    opened(this)
    this.#ready.resolve(this.#peer)
  }

  readonly #beat = (): void => {
    const { clock } = this.#parts
    if (this.#beatsMissed !== undefined) this.#beatsMissed += 1
    if ((this.#beatsMissed ?? 0) > limits.nnpHeartbeatsMissedMax) {
      this.end('no heartbeat')
      return
    }
    this.recheck()
    if (this.#isEnded) return
    const timestamp = BigInt(Math.floor(clock.wallMs() / 1000))
    this.#write({ type: 'heartbeat', payload: { timestamp } })
    this.#timer = clock.setTimer(limits.nnpHeartbeatMs, this.#beat)
  }

  #deliver({ type, payload }: NnpPacket, gate: Gate): void {
    const { clock, grant, receive } = this.#parts
    let isWaiting = true
    this.#waitingMessages += 1
    this.#waitingBytes += payload.length
    if (this.#isCrowded) this.#pause()
    const release = () => {
      if (!isWaiting) return
      isWaiting = false
      this.#waitingMessages -= 1
      this.#waitingBytes -= payload.length
      this.#readOn()
    }
    const fail = (code: number, text: string) => {
      this.#write({ type: 'error', payload: { code, message: text.slice(0, 80).toWellFormed() } })
      return true
    }
    const timestampMs = clock.wallMs()
    const fixed = { kind: 'message', priority: 'normal', isAcknowledged: true } as const
    const message = { ...fixed, type, payload, timestampMs, release, fail, reply: () => true }
    receive(message, grant.agent, gate)
  }

  get #isCrowded(): boolean {
    const isFull = this.#waitingMessages >= limits.nnpWaitingMessagesMax
    return isFull || this.#waitingBytes >= limits.nnpWaitingBytesMax
  }

  /**
   * If the peer does not read what it is sent, no more is read from it, and in the end the
   * connection is closed.
   */
  #write(message: NnpMessage): void {
    const { stream } = this.#parts
    if (this.#isEnded) return
    this.#sequence += 1n
    if (stream.write(encodeNnp(message, this.#sequence))) return
    this.#room ??= Promise.withResolvers()
    this.#pause()
    if (stream.bufferedBytes > limits.nnpUnreadBytesMax) this.#finish('the peer reads nothing')
  }

  #drained(): void {
    this.#room?.resolve()
    this.#room = undefined
    this.#readOn()
  }

  #pause(): void {
    if (this.#isPaused) return
    this.#isPaused = true
    this.#parts.stream.pause()
  }

  /** Reads on once handlers and buffers have room again. */
  #readOn(): void {
    if (!this.#isPaused || this.#isCrowded || this.#room !== undefined) return
    this.#isPaused = false
    this.#parts.stream.resume()
  }

  /** Ends the connection because the peer broke the protocol. */
  #fail(fault: NnpFault | ConnectionFault): void {
    if (this.#isEnded) return
    const { log, grant, stream } = this.#parts
    const { agent } = grant
    const detail = stream.remoteAddress
    log.record({ kind: 'nnp-broken', severity: 'alert', agent, reason: fault, detail })
    this.#write({ type: 'error', payload: { code: protocolError, message: fault } })
    this.#finish(fault)
  }

  #refuse(fault: string): void {
    if (this.#isEnded) return
    const { log, grant, own, isDialler } = this.#parts
    const { agent } = grant
    log.record({ kind: 'nnp-refused', severity: 'warning', agent, reason: fault })
    if (this.#peer !== undefined)
      this.#write({ type: 'disconnect', payload: { reason: 'refused' } })
    else if (!isDialler) {
      const payload = { network: own.network, isAccepted: false }
      this.#write({ type: 'handshake-ack', payload })
    }
    this.#finish(fault)
  }

  #finish(reason: string): void {
    if (this.#isEnded) return
    this.#isEnded = true
    const { stream, clock, closed } = this.#parts
    this.#timer?.cancel()
    this.#room?.resolve()
    this.#room = undefined
    const refused = `the connection ended before it was open: ${reason}`
    this.#ready.reject(new GatewayError('GATEWAY_REFUSED', refused, { kind: 'recoverable' }))
    closed(this)
    stream.resume()
    stream.end()
    // A peer that does not end its side must not hold resources for long.
    this.#timer = clock.setTimer(limits.nnpHandshakeMs, () => stream.destroy())
  }

  #closed(error: Error | undefined): void {
    this.#finish(error === undefined ? 'the peer is gone' : describeError(error))
    this.#timer?.cancel()
  }
}

/** The peer at the other end of a TLS stream, as the admission sees it. */
export function candidateOf(
  { peerCertificates = [], remoteAddress }: ByteStream,
  isDialler: boolean,
): NnpCandidate {
  return { chain: peerCertificates, role: isDialler ? 'server' : 'client', remoteAddress }
}

function closedError(): GatewayError {
  const message = 'the connection is over; connect again'
  return new GatewayError('GATEWAY_CLOSED', message, { kind: 'recoverable' })
}
