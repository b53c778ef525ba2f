// The client's first words in a TLS handshake, until the server has chosen: the ClientHello with its keys, a
// second one if the server asks for it (RFC 8446 §4.1.4), and the real one within if the name is encrypted.

import { err, ok, type Result } from '@myelin/base'
import { readEchConfigs } from './ech/ech-config.ts'
import { HiddenHello, serverHelloSignAt } from './ech/hidden-hello.ts'
import type { TlsFault } from './faults.ts'
import type { HandshakeConfig } from './handshake-config.ts'
import { answerRetry, encodeShare, groupsOf, isAddress, padHello } from './hello/amend-hello.ts'
import { type ClientHello, encodeClientHello } from './hello/client-hello.ts'
import { fillTemplate } from './hello/template.ts'
import type { TlsHash } from './key-schedule.ts'
import { KeyShares } from './key-shares.ts'
import { cookieBytesMax } from './limits.ts'
import type { ServerChoice } from './server-choice.ts'
import { encodeWithTicket, type SessionTicket } from './session-ticket.ts'
import { Transcript } from './transcript.ts'

export class ClientOffer implements Disposable {
  readonly #config: HandshakeConfig
  readonly #shares: KeyShares
  readonly #hidden: HiddenHello | undefined
  /** The transcript with the real message, as long as the server may know it. */
  #innerTranscript: Transcript | undefined
  #retried: ServerChoice | undefined
  readonly ticket: SessionTicket | undefined
  transcript: Transcript = new Transcript()
  /** What others see. */
  hello: ClientHello
  /** Whether the server has decrypted the name of the site. */
  isHidden = false

  constructor(config: HandshakeConfig) {
    this.#config = config
    this.#shares = new KeyShares(config.random)
    const { ech, random } = config
    const host = config.host.replace(/\.$/, '')
    const site = ech === undefined ? undefined : readEchConfigs(ech)
    if (ech !== undefined && (site === undefined || isAddress(host)))
      throw new TypeError(
        'the ECH configuration cannot be used; take the list of the site from DNS',
      )
    const serverName = isAddress(host) ? undefined : (site?.publicName ?? host)
    const share = (group: number) => this.#shares.offer(group)
    this.hello = fillTemplate(config.template, { random, serverName, share })
    this.ticket = site === undefined ? config.ticket : undefined
    if (site === undefined) return
    this.#hidden = new HiddenHello({ config: site, host, random })
    this.hello = this.#hidden.hide(this.hello)
    this.#innerTranscript = new Transcript()
    this.#innerTranscript.add(encodeClientHello(this.#hidden.inner as ClientHello))
  }

  /** The name that the certificate needs. */
  get shownHost(): string {
    const { host } = this.#config
    return this.isHidden ? host : (this.#hidden?.publicName ?? host)
  }

  /** Whether the name was encrypted, but not for this server. */
  get isMisunderstood(): boolean {
    return this.#hidden !== undefined && !this.isHidden
  }

  start(): Uint8Array {
    const message =
      this.ticket === undefined
        ? encodeClientHello(padHello(this.hello))
        : this.#withTicket(this.ticket, undefined)
    this.transcript.add(message)
    return message
  }

  /**
   * Returns another ClientHello. `sign` is the extension in which the server shows that it has decrypted the
   * first one.
   */
  retry(
    choice: ServerChoice,
    whole: Uint8Array,
    sign: Uint8Array | undefined,
  ): Result<Uint8Array, TlsFault> {
    const { group, cookie, suite } = choice
    if (this.#retried !== undefined) return err('retry_repeated')
    if (group === undefined ? cookie.length === 0 : !this.#canAdd(group))
      return err('retry_useless')
    if (cookie.length > cookieBytesMax) return err('cookie_too_long')
    this.#retried = choice
    this.transcript.retry(suite.hash)
    this.transcript.add(whole)
    const share = group === undefined ? undefined : encodeShare(group, this.#shares.offer(group))
    this.hello = answerRetry(this.hello, { share, cookie })
    this.#hideAgain(whole, sign, suite.hash)
    const message =
      this.ticket === undefined || this.ticket.hash !== suite.hash
        ? encodeClientHello(this.hello)
        : this.#withTicket(this.ticket, this.transcript)
    this.transcript.add(message)
    return ok(message)
  }

  /** Takes the final ServerHello. Returns the shared secret, which the caller wipes. */
  settle(choice: ServerChoice, whole: Uint8Array): Result<Uint8Array, TlsFault> {
    const { suite, group = 0, share, isResumed } = choice
    if (this.#retried !== undefined && this.#retried.suite !== suite)
      return err('choice_not_offered')
    // §4.2.8: the second ClientHello has the key of this group alone.
    if ((this.#retried?.group ?? group) !== group) return err('choice_not_offered')
    if (isResumed && this.ticket?.hash !== suite.hash) return err('choice_not_offered')
    const shared = this.#shares.agree(group, share)
    if (shared === undefined) return err('share_invalid')
    this.isHidden = this.#isKnown(whole, { at: serverHelloSignAt, hash: suite.hash })
    // A server that knew the real message before the retry knows it still.
    if (this.#retried !== undefined && this.#innerTranscript !== undefined && !this.isHidden)
      return err('choice_not_offered')
    if (this.isHidden) this.transcript = this.#innerTranscript as Transcript
    this.transcript.choose(suite.hash)
    this.transcript.add(whole)
    return ok(shared)
  }

  [Symbol.dispose](): void {
    this.#shares[Symbol.dispose]()
  }

  /** The list of a browser also names groups that no server implements (RFC 8701 §3.1). */
  #canAdd(group: number): boolean {
    const isListed = groupsOf(this.hello).includes(group)
    return isListed && KeyShares.supports(group) && !this.#shares.isOffered(group)
  }

  #withTicket(ticket: SessionTicket, transcript: Transcript | undefined): Uint8Array {
    return encodeWithTicket(this.hello, ticket, { nowMs: this.#config.nowMs(), transcript })
  }

  #hideAgain(whole: Uint8Array, sign: Uint8Array | undefined, hash: TlsHash): void {
    this.#innerTranscript?.retry(hash)
    const at = sign?.length === 8 ? sign.byteOffset - whole.byteOffset : undefined
    if (this.#hidden === undefined || !this.#isKnown(whole, { at, hash })) {
      this.#innerTranscript = undefined
      return
    }
    this.hello = this.#hidden.hide(this.hello)
    this.#innerTranscript?.add(whole)
    this.#innerTranscript?.add(encodeClientHello(this.#hidden.inner as ClientHello))
  }

  /** Whether the server has decrypted the real message. */
  #isKnown(answer: Uint8Array, { at, hash }: { at: number | undefined; hash: TlsHash }): boolean {
    const transcript = this.#innerTranscript
    if (this.#hidden === undefined || transcript === undefined || at === undefined) return false
    transcript.choose(hash)
    const label =
      at === serverHelloSignAt ? 'ech accept confirmation' : 'hrr ech accept confirmation'
    return this.#hidden.isKnownTo(answer, { at, label, hash, transcript })
  }
}
