// Keeps an agent's certificate valid. It enrols once with a join token, and then renews at half of
// each certificate's lifetime with a new key. The old certificate and key are kept until the new
// ones are durable, so there always is one. It also follows the revocation lists and trust bundle
// of the authority for the agent's verifier.

import type { Attester } from '@myelin/attestation'
import {
  type Clock,
  describeError,
  type Logger,
  Mutex,
  type Random,
  type Store,
  silentLogger,
  type Timer,
  utf8Decode,
} from '@myelin/base'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import { type KeyAlgorithm, keyAlgorithms, MemoryKey } from '@myelin/identity'
import { type AgentBindingSigner, type Certificate, decodeCertificate } from '@myelin/identity/x509'
import type { HttpRules } from '@myelin/transport/http'
import { bundlePath, listUrlsOf } from '../authority-urls.ts'
import { activatePart, replaceMsMax } from '../limits.ts'
import {
  certificateFingerprint,
  decodeTrustBundle,
  keyFingerprint,
} from '../revocation/trust-bundle.ts'
import {
  type Enrolled,
  type EnrolOptions,
  enrol,
  type RenewOptions,
  renewEnrolled,
} from './enrol.ts'
import {
  type HeldCertificate,
  type HeldState,
  loadHeld,
  saveHeld,
  type Trust,
} from './held-certificate.ts'
import { clockLookMs, lapsedRetryMs, renewalMs, renewalPauseMs, retryMs } from './renewal-times.ts'
import { ResourceFeed } from './resource-feed.ts'

/** Called when something has changed. Errors that they throw are logged. */
export interface KeeperEvents {
  certificateChanged?(held: HeldCertificate): void
  /** Called after each failed attempt to renew this certificate. */
  renewalFailed?(held: HeldCertificate, error: unknown): void
  /** Called when roots or distrusted issuers have changed. Pass them to the verifier. */
  trustChanged?(trust: Trust): void
  /** Called for each new revocation list in DER. The verifier has to check its signature. */
  listChanged?(list: Uint8Array): void
}

/** The part of the authority that the keeper needs. */
export interface EnrolmentRemote {
  enrol(options: EnrolOptions): Promise<Enrolled>
  renew(options: RenewOptions): Promise<Enrolled>
}

/** Options of a keeper. */
export interface KeeperOptions {
  readonly store: Store
  readonly clock: Clock
  readonly random: Random
  readonly log?: Logger
  /** The agent to which the certificates are bound. */
  readonly agent?: AgentBindingSigner | undefined
  /** Gives evidence of trusted hardware, if the authority demands it. */
  readonly attester?: Attester | undefined
  /** The algorithm of new keys. */
  readonly algorithm?: KeyAlgorithm
  readonly events?: KeeperEvents
  /** The default is HTTPS. */
  readonly remote?: EnrolmentRemote
  /** Set this to false if another part follows lists and trust bundle. */
  readonly followsLists?: boolean
  /** The proxy and the TLS rules for its requests. */
  readonly http?: HttpRules | undefined
}

const keeperRules: OptionRules<KeeperOptions> = {
  store: is.object,
  clock: is.object,
  random: is.object,
  log: is.object,
  agent: is.object,
  attester: is.callback,
  algorithm: is.oneOf(...keyAlgorithms),
  events: is.object,
  remote: is.object,
  followsLists: is.flag,
  http: is.object,
}

/** Holds and renews the certificate of an agent. */
export class CertificateKeeper implements AsyncDisposable {
  readonly #options: KeeperOptions
  readonly #log: Logger
  readonly #remote: EnrolmentRemote
  readonly #feed: ResourceFeed
  readonly #fetched = new Map<string, Uint8Array>()
  readonly #closing = new AbortController()
  #state: HeldState | undefined
  #timer: Timer | undefined
  #renewing: Promise<void> | undefined
  readonly #changeMutex = new Mutex()
  /** An enrolment without an answer so far. */
  #asked: { readonly token: string; readonly key: MemoryKey } | undefined
  #isRenewing = false
  /** The failed renewals since the certificate has lapsed, and what the log says of the last one. */
  #lapse = { failures: 0, said: '' }

  private constructor(options: KeeperOptions, state: HeldState | undefined) {
    this.#options = options
    this.#log = options.log ?? silentLogger
    this.#remote = options.remote ?? { enrol, renew: renewEnrolled }
    this.#state = state
    const { clock, random, http } = options
    const onChange = (url: string, content: Uint8Array) => {
      this.#fetched.set(url, content)
      return this.#receive(url, content)
    }
    this.#feed = new ResourceFeed({ clock, random, log: this.#log, http, onChange })
    if (state !== undefined) this.#begin(state)
  }

  /** Opens the state in the store. Throws `AUTHORITY_STORE` if it is damaged. */
  static async open(options: KeeperOptions): Promise<CertificateKeeper> {
    checkOptions('CertificateKeeper.open', options, keeperRules)
    return new CertificateKeeper(options, await loadHeld(options.store))
  }

  /** The present certificate; undefined until the agent has enrolled. */
  get current(): HeldCertificate | undefined {
    return this.#state?.held
  }

  get trust(): Trust | undefined {
    return this.#state?.trust
  }

  /**
   * Gets the first certificate with a join token. Resolves when it is durable. Throws
   * `AUTHORITY_REMOTE`.
   */
  async enrol(token: string): Promise<HeldCertificate> {
    const { clock, agent, attester, http } = this.#options
    // If the answer was lost, the token is bound to the key in the request, so the next attempt
    // uses the same key.
    const key = this.#asked?.token === token ? this.#asked.key : this.#newKey()
    this.#asked = { token, key }
    const { signal } = this.#closing
    const enrolment = { token, key, agent, attester, clock, signal, http }
    const enrolled = await this.#remote.enrol({ ...enrolment, distrusted: this.trust?.distrusted })
    this.#asked = undefined
    const roots = enrolled.roots.flatMap((bytes) => {
      const root = decodeCertificate(bytes)
      return root.ok ? root.value : []
    })
    const held = { ...enrolled, key }
    // The same authority's bundle stays, or an earlier one could bring back a revoked issuer.
    await this.#replace((latest) =>
      latest !== undefined && roots.every((root) => isAmong(latest.trust.roots, root))
        ? { held: { ...held, roots: latest.held.roots }, trust: latest.trust }
        : { held, trust: { generation: 0, roots, distrusted: latest?.trust.distrusted ?? [] } },
    )
    return { ...enrolled, key }
  }

  /** Follows the revocation list of an issuer, for example that of a peer's certificate. */
  followList(url: string): void {
    this.#feed.follow(url)
  }

  /** Follows the revocation lists that these certificates name. */
  followListsOf(certificates: readonly Certificate[]): void {
    for (const url of certificates.flatMap(listUrlsOf)) this.followList(url)
  }

  /** The addresses of the lists and trust bundles that are followed, with what each has last answered. */
  get documents(): ReadonlyMap<string, Uint8Array | undefined> {
    return new Map(this.#feed.urls.map((url) => [url, this.#fetched.get(url)]))
  }

  /** Takes one of these documents from any source. It is checked like an answer of the authority. */
  offer(url: string, content: Uint8Array): Promise<void> {
    return this.#receive(url, content)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#timer?.cancel()
    this.#closing.abort()
    await this.#feed[Symbol.asyncDispose]()
    await this.#renewing
    this.#state?.held.key[Symbol.dispose]()
  }

  /**
   * Changes are made one after the other, each from the newest state. So a bundle that arrives
   * during a renewal does not conflict with it.
   */
  #change(next: (state: HeldState | undefined) => HeldState): Promise<HeldState> {
    return this.#changeMutex.run(async () => {
      const state = next(this.#state)
      await saveHeld(this.#options.store, state)
      this.#state = state
      return state
    })
  }

  async #replace(next: (state: HeldState | undefined) => HeldState): Promise<void> {
    const state = await this.#change(next)
    this.#begin(state)
    this.#tell(() => this.#options.events?.certificateChanged?.(state.held))
  }

  #begin(state: HeldState): void {
    const { held } = state
    this.#lapse = { failures: 0, said: '' }
    this.#schedule(this.#renewalMs(state))
    if (this.#options.followsLists === false) return
    for (const url of held.chain.flatMap(listUrlsIn)) {
      this.#feed.follow(url)
      this.#feed.follow(new URL(bundlePath, url).href)
    }
  }

  /**
   * Renewal is due at half of the lifetime. If the issuer is distrusted it is due soon, but not for
   * all agents of a network at the same moment.
   */
  #renewalMs(state: HeldState): number {
    const soonMs = this.#options.clock.wallMs() + this.#part() * replaceMsMax
    return isTrusted(state) ? renewalMs(state.held.certificate, this.#part()) : soonMs
  }

  /**
   * Long waits for a time of day are divided into steps, because the clock may be set in the
   * meantime.
   */
  #schedule(atMs: number): void {
    const { clock } = this.#options
    const leftMs = Math.max(0, atMs - clock.wallMs())
    this.#after(Math.min(leftMs, clockLookMs(this.current?.certificate)), () => {
      if (clock.wallMs() < atMs) this.#schedule(atMs)
      else this.#renewing = this.#renew()
    })
  }

  #after(waitMs: number, next: () => void): void {
    this.#timer?.cancel()
    if (!this.#closing.signal.aborted) this.#timer = this.#options.clock.setTimer(waitMs, next)
  }

  async #renew(): Promise<void> {
    const state = this.#state
    if (state === undefined) return
    const { clock, agent, attester } = this.#options
    const { held } = state
    const key = this.#newKey()
    this.#isRenewing = true
    try {
      const { signal } = this.#closing
      const renewal = { current: held, currentKey: held.key, key, agent, attester, clock, signal }
      const renewed = await this.#remote.renew({
        ...renewal,
        http: this.#options.http,
        distrusted: state.trust.distrusted,
      })
      await this.#replace((latest = state) => ({
        held: { ...renewed, roots: latest.held.roots, key },
        trust: latest.trust,
      }))
      this.#log.log('info', 'certificate-renewed', { ends: iso(renewed.certificate.notAfterMs) })
      this.#pauseIfDue(this.#state ?? state)
    } catch (error) {
      if (this.#closing.signal.aborted) return
      this.#tell(() => this.#options.events?.renewalFailed?.(held, error))
      this.#retry(held.certificate, error)
    } finally {
      this.#isRenewing = false
    }
  }

  #pauseIfDue(state: HeldState): void {
    const pauseMs = renewalPauseMs(state.held.certificate, this.#options.clock.wallMs())
    if (pauseMs !== undefined && isTrusted(state))
      this.#after(pauseMs, () => this.#schedule(this.#renewalMs(state)))
  }

  #retry(certificate: Certificate, error: unknown): void {
    const { notBeforeMs, notAfterMs } = certificate
    const leftMs = notAfterMs - this.#options.clock.wallMs()
    const isLate = leftMs < (notAfterMs - notBeforeMs) * activatePart
    const event = leftMs <= 0 ? 'certificate-expired' : 'certificate-renewal-failed'
    const fields = { ends: iso(notAfterMs), error: describeError(error) }
    // A lapsed certificate is renewed as soon as an operator opens a recovery, so the agent goes on asking.
    const hasLapsed = leftMs <= 0 || (this.#state !== undefined && !isTrusted(this.#state))
    const said = `${event} ${fields.error}`
    if (!hasLapsed || said !== this.#lapse.said)
      this.#log.log(isLate ? 'error' : 'warn', event, fields)
    this.#lapse = { said, failures: hasLapsed ? this.#lapse.failures + 1 : 0 }
    const waitMs = hasLapsed
      ? lapsedRetryMs(this.#lapse.failures, this.#options.random)
      : retryMs(leftMs)
    this.#after(waitMs, () => {
      this.#renewing = this.#renew()
    })
  }

  async #receive(url: string, content: Uint8Array): Promise<void> {
    const state = this.#state
    if (!url.endsWith(bundlePath)) {
      this.#tell(() => this.#options.events?.listChanged?.(content))
      return
    }
    const bundle = state && decodeTrustBundle(utf8Decode(content) ?? '', state.trust)
    if (state === undefined || bundle === undefined) return
    if (!bundle.ok) {
      const level = bundle.fault === 'bundle_old' ? 'debug' : 'warn'
      this.#log.log(level, 'trust-bundle-refused', { url, fault: bundle.fault })
      return
    }
    const { generation, roots, distrusted } = bundle.value
    const trust = { generation, roots, distrusted }
    const encoded = roots.map((root) => root.encoded)
    const changed = await this.#change((latest = state) =>
      latest.trust.generation > generation
        ? latest
        : { held: { ...latest.held, roots: encoded }, trust },
    )
    // A renewal in progress checks the new trust when it is done.
    if (!this.#isRenewing) this.#schedule(this.#renewalMs(changed))
    this.#tell(() => this.#options.events?.trustChanged?.(changed.trust))
  }

  #newKey(): MemoryKey {
    return MemoryKey.generate(this.#options.algorithm ?? 'ecdsa-p256')
  }

  /** A random number from 0 to 1. */
  #part(): number {
    const bytes = this.#options.random.fill(new Uint8Array(4))
    return new DataView(bytes.buffer).getUint32(0) / 0xffffffff
  }

  #tell(call: () => void): void {
    try {
      call()
    } catch (error) {
      this.#log.log('error', 'event-handler-failed', { error: describeError(error) })
    }
  }
}

function isTrusted({ held, trust }: HeldState): boolean {
  return held.chain.slice(1).every((bytes) => {
    const issuer = decodeCertificate(bytes)
    return issuer.ok && !trust.distrusted.includes(keyFingerprint(issuer.value))
  })
}

function listUrlsIn(bytes: Uint8Array): readonly string[] {
  const certificate = decodeCertificate(bytes)
  return certificate.ok ? listUrlsOf(certificate.value) : []
}

function iso(ms: number): string {
  return new Date(ms).toISOString()
}

function isAmong(roots: readonly Certificate[], root: Certificate): boolean {
  return roots.map(certificateFingerprint).includes(certificateFingerprint(root))
}
