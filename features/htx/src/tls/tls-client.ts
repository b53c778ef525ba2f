// A TLS 1.3 client whose first message is that of a browser. Pure: bytes go in, and bytes and events come out.
// Whatever is thrown within `start` or `receive` ends the connection with an alert, and goes no further.

import { concatBytes, emptyBytes, err, ok, type Result } from '@myelin/base'
import { wipe } from '@myelin/crypto'
import { alertName, alerts } from './alerts.ts'
import type { RecordKey } from './cipher-suites.ts'
import { ClientHandshake, type HandshakeStep } from './client-handshake.ts'
import { type TlsFault, tlsFaults } from './faults.ts'
import type { HandshakeConfig } from './handshake-config.ts'
import { expandLabel, hashBytes } from './key-schedule.ts'
import { idleRecordsMax, recordsPerKeyMax, ticketBytesMax } from './limits.ts'
import { checkExtensions } from './messages/extension-rules.ts'
import {
  encodeMessage,
  type HandshakeMessage,
  MessageReader,
} from './messages/handshake-messages.ts'
import { handshakeTypes } from './messages/handshake-types.ts'
import { decodeNewTicket } from './messages/server-messages.ts'
import { plainRecord, RecordReader, recordTypes, sealRecords, type TlsRecord } from './records.ts'
import { sessionTicket } from './session-ticket.ts'
import type { TlsEvents, TlsFailure } from './tls-events.ts'

/** Fatal for those who do not know them, and so without effect on a connection that ends anyway. */
const fatal = 2
const warning = 1

export class TlsClient implements Disposable {
  readonly #events: TlsEvents
  readonly #config: HandshakeConfig
  readonly #handshake: ClientHandshake
  readonly #records = new RecordReader()
  readonly #messages = new MessageReader()
  #writeKey: RecordKey | undefined
  #resumption: ReturnType<typeof resumptionOf> | undefined
  /** Servers get a message of TLS 1.2 before the second flight, so that old proxies let it pass (§D.4). */
  #isDisguised = false
  #idle = 0
  #isEnded = false
  #isClosed = false

  constructor(config: HandshakeConfig, events: TlsEvents) {
    this.#config = config
    this.#events = events
    this.#handshake = new ClientHandshake(config)
  }

  get isOpen(): boolean {
    return this.#handshake.isDone && !this.#isClosed
  }

  /** Whether the server has accepted the ticket. */
  get isResumed(): boolean {
    return this.#handshake.isResumed
  }

  /** Whether the name of the site was encrypted (ECH). */
  get isHidden(): boolean {
    return this.#handshake.isHidden
  }

  /** The protocol that the server has chosen, such as `h2`. */
  get protocol(): string | undefined {
    return this.#handshake.protocol
  }

  start(): void {
    try {
      this.#events.write(plainRecord(recordTypes.handshake, this.#handshake.start(), 1))
    } catch (cause) {
      this.#fail('client_failed', cause)
    }
  }

  receive(chunk: Uint8Array): void {
    if (this.#isEnded) return
    try {
      this.#read(chunk)
    } catch (cause) {
      this.#fail('client_failed', cause)
    }
  }

  /** Several parts are sent as if they were joined. Throws if the connection is not open. */
  send(bytes: Uint8Array | readonly Uint8Array[]): void {
    if (!this.isOpen) throw new TypeError('the TLS connection is not open')
    if (this.#key().count > recordsPerKeyMax) this.updateKey()
    this.#events.write(sealRecords(this.#key(), recordTypes.data, bytes, this.#events.room))
  }

  /** Encrypts with a new key from here on (§4.6.3). */
  updateKey({ isWanted = false }: { readonly isWanted?: boolean } = {}): void {
    const message = encodeMessage(handshakeTypes.keyUpdate, Uint8Array.of(isWanted ? 1 : 0))
    this.#events.write(sealRecords(this.#key(), recordTypes.handshake, message))
    this.#writeKey = this.#key().successor()
  }

  /** Says that nothing more will come. The server may still send. */
  close(): void {
    if (!this.#isClosed) this.#alert(warning, alerts.close_notify)
    this.#isClosed = true
  }

  /** Bytes that only the two ends of the connection know (§7.5). */
  exportKey(label: string, length: number, context: Uint8Array = emptyBytes): Uint8Array {
    return this.#handshake.export(label, context, length)
  }

  [Symbol.dispose](): void {
    this.#isEnded = true
    this.#isClosed = true
    this.#handshake[Symbol.dispose]()
    this.#records.key?.[Symbol.dispose]()
    this.#writeKey?.[Symbol.dispose]()
    if (this.#resumption !== undefined) wipe(this.#resumption.secret)
  }

  #key(): RecordKey {
    if (this.#writeKey === undefined) throw new TypeError('the TLS connection has no keys yet')
    return this.#writeKey
  }

  #read(chunk: Uint8Array): void {
    this.#records.push(chunk)
    while (!this.#isEnded) {
      const record = this.#records.next()
      if (record.ok && record.value === undefined) return
      const done = record.ok ? this.#take(record.value as TlsRecord) : record
      if (!done.ok) this.#fail(done.fault)
    }
  }

  #take({ type, content }: TlsRecord): Result<void, TlsFault> {
    if (type === recordTypes.data && this.#handshake.isDone && this.#messages.isBetween) {
      if (content.length === 0) return this.#idleRecord()
      this.#idle = 0
      this.#events.data(content)
      return ok(undefined)
    }
    if (type === recordTypes.alert) return this.#takeAlert(content)
    const isDisguise =
      type === recordTypes.changeCipherSpec && content.length === 1 && content[0] === 1
    if (isDisguise && !this.#handshake.isDone && this.#messages.isBetween) return this.#idleRecord()
    if (type !== recordTypes.handshake || content.length === 0) return err('record_out_of_order')
    this.#messages.push(content)
    return this.#takeMessages()
  }

  #idleRecord(): Result<void, TlsFault> {
    this.#idle += 1
    return this.#idle > idleRecordsMax ? err('records_idle') : ok(undefined)
  }

  #takeMessages(): Result<void, TlsFault> {
    for (;;) {
      const message = this.#messages.next()
      if (!message.ok) return message
      if (message.value === undefined || this.#isEnded) return ok(undefined)
      if (this.#handshake.isDone) {
        const done = this.#takeLater(message.value)
        if (!done.ok) return done
        continue
      }
      const step = this.#handshake.take(message.value)
      if (!step.ok) return step
      if ((step.value.keys !== undefined || step.value.isPlain) && !this.#messages.isBetween)
        return err('record_between_keys')
      this.#perform(step.value)
    }
  }

  #perform({ send, isPlain = false, keys }: HandshakeStep): void {
    const isDone = this.#handshake.isDone
    if (send !== undefined) {
      const disguise = plainRecord(recordTypes.changeCipherSpec, Uint8Array.of(1))
      const flight = isPlain
        ? plainRecord(recordTypes.handshake, send)
        : sealRecords(this.#key(), recordTypes.handshake, send)
      this.#events.write(this.#isDisguised ? flight : concatBytes(disguise, flight))
      this.#isDisguised = true
    }
    if (keys !== undefined) {
      this.#records.key?.[Symbol.dispose]()
      this.#writeKey?.[Symbol.dispose]()
      this.#records.key = keys.read
      this.#writeKey = keys.write
    }
    if (!isDone) return
    this.#resumption = resumptionOf(this.#handshake)
    this.#events.opened()
  }

  /** Messages after the handshake (§4.6). */
  #takeLater({ type, body }: HandshakeMessage): Result<void, TlsFault> {
    if (type === handshakeTypes.newSessionTicket) return this.#takeTicket(body)
    if (type !== handshakeTypes.keyUpdate) return err('message_out_of_order')
    const [wish = 0] = body
    if (body.length !== 1) return err('message_malformed')
    if (wish > 1) return err('field_invalid')
    if (!this.#messages.isBetween) return err('record_between_keys')
    this.#records.key = this.#records.key?.successor()
    if (wish === 1 && !this.#isClosed) this.updateKey()
    return this.#idleRecord()
  }

  #takeTicket(body: Uint8Array): Result<void, TlsFault> {
    const found = decodeNewTicket(body)
    if (found === undefined || this.#resumption === undefined) return err('message_malformed')
    const fault = checkExtensions('ticket', found.extensions)
    if (fault !== undefined) return err(fault)
    const { hash, secret } = this.#resumption
    const key = expandLabel(hash, secret, 'resumption', hashBytes[hash], found.nonce)
    if (found.lifetimeMs > 0 && found.ticket.length <= ticketBytesMax)
      this.#events.ticket(sessionTicket(found, { hash, key, nowMs: this.#config.nowMs() }))
    return this.#idleRecord()
  }

  #takeAlert(content: Uint8Array): Result<void, TlsFault> {
    const [, number = -1] = content
    if (content.length !== 2) return err('message_malformed')
    if (number === alerts.user_canceled) return this.#idleRecord()
    this.#end(
      number === alerts.close_notify && this.#handshake.isDone
        ? undefined
        : { alert: alertName(number), isRemote: true, reason: 'the server ended the connection' },
    )
    return ok(undefined)
  }

  #fail(fault: TlsFault, cause?: unknown): void {
    if (this.#isEnded) return
    const { alert, reason } = tlsFaults[fault]
    try {
      if (!this.#isClosed) this.#alert(fatal, alerts[alert])
    } catch {
      // The connection below may be what has failed.
    }
    const { refusal, echConfigs } = this.#handshake
    this.#end({
      alert,
      isRemote: false,
      reason: refusal ?? reason,
      cause,
      // RFC 9849 §6.1.6: before the handshake is complete, anyone on the way could have sent them.
      echConfigs: fault === 'ech_refused' ? echConfigs : undefined,
    })
  }

  #end(failure: TlsFailure | undefined): void {
    this.#isEnded = true
    if (failure !== undefined) this.#isClosed = true
    this.#events.ended(failure)
  }

  #alert(level: number, number: number): void {
    const content = Uint8Array.of(level, number)
    this.#events.write(
      this.#writeKey === undefined
        ? plainRecord(recordTypes.alert, content)
        : sealRecords(this.#writeKey, recordTypes.alert, content),
    )
  }
}

function resumptionOf(handshake: ClientHandshake) {
  const { suite, secret } = handshake.resumption
  return { hash: suite.hash, secret }
}
