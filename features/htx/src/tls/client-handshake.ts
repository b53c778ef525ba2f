// The handshake of a TLS 1.3 client (RFC 8446 §4), as a state machine: messages of the server go in, and what
// is to be sent and the keys for it come out. Each message decides which ones may follow it.

import type { KeyObject } from 'node:crypto'
import { concatBytes, emptyBytes, err, ok, type Result } from '@myelin/base'
import { equalConstantTime, wipe } from '@myelin/crypto'
import { type CipherSuite, RecordKey } from './cipher-suites.ts'
import { ClientOffer } from './client-offer.ts'
import type { TlsFault } from './faults.ts'
import type { HandshakeConfig } from './handshake-config.ts'
import { isOffered, schemesOf } from './hello/amend-hello.ts'
import { KeySchedule, type TrafficSecrets } from './key-schedule.ts'
import { expandCertificate } from './messages/compressed-certificate.ts'
import { encodeMessage, type HandshakeMessage } from './messages/handshake-messages.ts'
import type { HelloExtension } from './messages/handshake-types.ts'
import { extensionTypes, handshakeTypes } from './messages/handshake-types.ts'
import { decodeCertificateVerify, decodeServerHello } from './messages/server-messages.ts'
import { readChoice } from './server-choice.ts'
import { checkRequest, readChain, readParameters } from './server-flight.ts'
import { isHandshakeScheme, isProofOf, keyOfCertificate } from './server-proof.ts'

interface StepKeys {
  readonly read: RecordKey
  readonly write: RecordKey
}

/** `send` still goes out with the keys so far, and then those of `keys` apply. */
export interface HandshakeStep {
  readonly send?: Uint8Array
  /** Whether `send` is not encrypted. */
  readonly isPlain?: boolean
  readonly keys?: StepKeys
}

type Outcome = Result<HandshakeStep, TlsFault>
type Expected = Readonly<Record<number, (message: HandshakeMessage) => Outcome>>

export class ClientHandshake implements Disposable {
  readonly #config: HandshakeConfig
  readonly #offer: ClientOffer
  #expected: Expected
  #suite: CipherSuite | undefined
  #schedule: KeySchedule | undefined
  #secrets: TrafficSecrets | undefined
  #serverKey: KeyObject | undefined
  /** The answer to a request for a certificate; a browser seldom has one. */
  #reply = emptyBytes
  /** The browser's own settings for the protocol, if the server knows the extension. */
  #settings = emptyBytes
  protocol: string | undefined
  /** Why the certificate was refused. */
  refusal: string | undefined
  isResumed = false
  /** Newer ECH configurations, if it could not. */
  echConfigs: Uint8Array | undefined
  isDone = false

  constructor(config: HandshakeConfig) {
    this.#config = config
    this.#offer = new ClientOffer(config)
    this.#expected = { [handshakeTypes.serverHello]: (message) => this.#serverHello(message) }
  }

  /** Returns the ClientHello. */
  start(): Uint8Array {
    return this.#offer.start()
  }

  /** Whether the server has decrypted the name of the site. */
  get isHidden(): boolean {
    return this.#offer.isHidden
  }

  take(message: HandshakeMessage): Outcome {
    const next = this.#expected[message.type]
    return next === undefined ? err('message_out_of_order') : next(message)
  }

  /** The hash of the suite, and the secret from which tickets get their keys. */
  get resumption(): { suite: CipherSuite; secret: Uint8Array } {
    const { suite, schedule } = this.#chosen()
    return { suite, secret: schedule.resumption(this.#offer.transcript.hash()) }
  }

  export(label: string, context: Uint8Array, length: number): Uint8Array {
    return this.#chosen().schedule.export(label, context, length)
  }

  [Symbol.dispose](): void {
    this.#offer[Symbol.dispose]()
    this.#schedule?.[Symbol.dispose]()
    this.#schedule = undefined
  }

  #chosen(): { suite: CipherSuite; schedule: KeySchedule } {
    const [suite, schedule] = [this.#suite, this.#schedule]
    if (suite === undefined || schedule === undefined)
      throw new TypeError('there are keys only while the connection is open')
    return { suite, schedule }
  }

  #serverHello({ body, whole }: HandshakeMessage): Outcome {
    const answer = decodeServerHello(body)
    if (answer === undefined) return malformed()
    const offer = this.#offer
    const choice = readChoice(offer.hello, answer, offer.ticket !== undefined)
    if (!choice.ok) return choice
    if (choice.value.isRetry) {
      const sign = answer.extensions.get(extensionTypes.encryptedClientHello)
      const again = offer.retry(choice.value, whole, sign)
      return again.ok ? ok({ send: again.value, isPlain: true }) : again
    }
    const shared = offer.settle(choice.value, whole)
    if (!shared.ok) return shared
    const { suite, isResumed } = choice.value
    this.#suite = suite
    this.isResumed = isResumed
    this.#schedule = new KeySchedule(suite.hash, isResumed ? offer.ticket?.key : undefined)
    this.#secrets = this.#schedule.handshake(shared.value, offer.transcript.hash())
    wipe(shared.value)
    this.#expect(handshakeTypes.encryptedExtensions, (message) => this.#extensions(message))
    return ok({ keys: keysOf(suite, this.#secrets) })
  }

  #extensions({ body, whole }: HandshakeMessage): Outcome {
    const parameters = readParameters(this.#offer.hello, body)
    if (!parameters.ok) return parameters
    const { protocol, settingsType: type, echConfigs } = parameters.value
    this.protocol = protocol
    this.echConfigs = echConfigs
    if (type !== undefined) this.#settings = settingsMessage({ type, body: emptyBytes })
    this.#offer.transcript.add(whole)
    if (this.isResumed) this.#expect(handshakeTypes.finished, (message) => this.#finished(message))
    else this.#expectCertificate({ mayAsk: true })
    return ok({})
  }

  #expectCertificate({ mayAsk }: { readonly mayAsk: boolean }): void {
    this.#expected = {
      [handshakeTypes.certificate]: ({ body, whole }) => this.#certificate(body, whole),
      ...(isOffered(this.#offer.hello, extensionTypes.compressCertificate) && {
        [handshakeTypes.compressedCertificate]: ({ body, whole }) =>
          this.#certificate(expandCertificate(body), whole),
      }),
      ...(mayAsk && {
        [handshakeTypes.certificateRequest]: ({ body, whole }) => {
          const fault = checkRequest(body)
          if (fault !== undefined) return err(fault)
          this.#offer.transcript.add(whole)
          // An empty context, and an empty list.
          this.#reply = encodeMessage(handshakeTypes.certificate, new Uint8Array(4))
          this.#expectCertificate({ mayAsk: false })
          return ok({})
        },
      }),
    }
  }

  #certificate(body: Uint8Array | undefined, whole: Uint8Array): Outcome {
    if (body === undefined) return err('certificate_malformed')
    const shown = readChain(this.#offer.hello, body)
    if (!shown.ok) return shown
    const key = keyOfCertificate(shown.value.chain[0] as Uint8Array)
    if (key === undefined) return err('certificate_malformed')
    this.refusal = this.#config.verifyServer({ ...shown.value, host: this.#offer.shownHost })
    if (this.refusal !== undefined) return err('certificate_refused')
    this.#serverKey = key
    this.#offer.transcript.add(whole)
    this.#expect(handshakeTypes.certificateVerify, (message) => this.#proof(message))
    return ok({})
  }

  #proof({ body, whole }: HandshakeMessage): Outcome {
    const proof = decodeCertificateVerify(body)
    if (proof === undefined) return malformed()
    if (!isHandshakeScheme(proof.scheme) || !schemesOf(this.#offer.hello).includes(proof.scheme))
      return err('choice_not_offered')
    if (!isProofOf(this.#serverKey as KeyObject, proof, this.#offer.transcript.hash()))
      return err('proof_invalid')
    this.#offer.transcript.add(whole)
    this.#expect(handshakeTypes.finished, (message) => this.#finished(message))
    return ok({})
  }

  #finished({ body, whole }: HandshakeMessage): Outcome {
    const { suite, schedule } = this.#chosen()
    const { client, server } = this.#secrets as TrafficSecrets
    if (!equalConstantTime(body, schedule.finished(server, this.#offer.transcript.hash())))
      return err('handshake_changed')
    if (this.#offer.isMisunderstood) return err('ech_refused')
    this.#offer.transcript.add(whole)
    const application = schedule.application(this.#offer.transcript.hash())
    const before = concatBytes(this.#settings, this.#reply)
    if (before.length > 0) this.#offer.transcript.add(before)
    const proof = schedule.finished(client, this.#offer.transcript.hash())
    const finished = encodeMessage(handshakeTypes.finished, proof)
    this.#offer.transcript.add(finished)
    this.#offer[Symbol.dispose]()
    this.#expected = {}
    this.isDone = true
    return ok({ send: concatBytes(before, finished), keys: keysOf(suite, application) })
  }

  #expect(type: number, next: (message: HandshakeMessage) => Outcome): void {
    this.#expected = { [type]: next }
  }
}

function keysOf(suite: CipherSuite, { client, server }: TrafficSecrets): StepKeys {
  return { read: new RecordKey(suite, server), write: new RecordKey(suite, client) }
}

/** The client answers with the same message type (draft-vvv-tls-alps §4). */
function settingsMessage({ type, body }: HelloExtension): Uint8Array {
  const length = body.length + 4
  const header = [length, type, body.length].flatMap((number) => [number >> 8, number & 0xff])
  return encodeMessage(
    handshakeTypes.encryptedExtensions,
    concatBytes(Uint8Array.from(header), body),
  )
}

function malformed(): Outcome {
  return err('message_malformed')
}
