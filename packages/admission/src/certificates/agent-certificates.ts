// The certificates of an agent: the one that it shows, and the verifier for those of others. They
// come from files, or from an authority at which the agent has enrolled. In that case the agent
// renews its certificate and follows lists and trust bundles. The certificate can be replaced while
// the agent runs; new sessions and TLS connections then use the new one.

import type { CertificateKeeper, HeldCertificate } from '@myelin/authority'
import { type Clock, describeError, type Logger, Mutex, type Random } from '@myelin/base'
import type { CoreConfiguration } from '@myelin/config'
import type { SecurityLog } from '@myelin/guard'
import type { Home } from '@myelin/home'
import type { AgentId } from '@myelin/identity'
import {
  CertificateVerifier,
  chainForTls,
  encodePem,
  type VerifiedCertificate,
} from '@myelin/identity/x509'
import { type Credentials, credentialsOf } from '@myelin/session'
import type { TlsIdentity, TlsPeer } from '@myelin/transport'
import type { HttpRules } from '@myelin/transport/http'
import {
  type CertificateMaterial,
  certificateError,
  certificatesIn,
  checkMaterial,
  materialOf,
  materialPaths,
} from './certificate-material.ts'
import type { DelegationGrant, Delegator } from './delegation-grant.ts'
import { PeerCertificates } from './peer-certificates.ts'
import { PemFiles, type PemFilesParts, type PemTexts } from './pem-files.ts'
import { Staple } from './staple.ts'

/** Where `CertificateKeeper` stores what an authority has issued. */
export const heldCertificateName = 'certificate.json'

export interface OwnCertificate {
  /** PEM: the agent's own certificate, followed by its issuers. */
  readonly chain: string
  /** PEM, for TLS. */
  readonly key?: string | undefined
}

export interface CertificateParts {
  readonly settings: CoreConfiguration['certificates']
  /** Takes precedence over the files in the settings. */
  readonly material: CertificateMaterial
  readonly home: Pick<Home, 'store' | 'keys'>
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly log: SecurityLog
  readonly http?: HttpRules | undefined
  /** For an agent without a certificate, which shows that of another. */
  readonly delegator?: Delegator | undefined
}

export class AgentCertificates implements AsyncDisposable {
  readonly verifier: CertificateVerifier
  readonly peers: PeerCertificates
  readonly #parts: CertificateParts
  readonly #staple: Staple
  /** Authorities in the settings, in addition to those of the authority at which the agent has enrolled. */
  #anchors: readonly Uint8Array[] = []
  readonly #held: Disposable[] = []
  readonly #enrolmentWatchers = new Set<() => unknown>()
  #adopted: CertificateMaterial = {}
  #keeper: CertificateKeeper | undefined
  #lists: AsyncDisposable | undefined
  #openingKeeper: Promise<CertificateKeeper> | undefined
  /** Whether the program or the settings gave a chain at the start. It wins over an enrolled one. */
  #hasOwnChain = false
  #isClosed = false
  readonly #noteMutex = new Mutex()
  #shown: OwnCertificate | undefined
  #credentials: Credentials | undefined
  #grant: DelegationGrant | undefined
  #delegated: Credentials | undefined
  #identity: TlsIdentity | undefined
  #hybridIssuers: readonly Uint8Array[] = []

  private constructor(parts: CertificateParts) {
    const { clock, logger, http } = parts
    this.#parts = parts
    this.verifier = verifierOf(parts)
    const followLists = this.#followLists.bind(this)
    const knowsAuthority = () => this.#knowsAuthority
    this.peers = new PeerCertificates(this.verifier, { ...parts, followLists, knowsAuthority })
    this.#staple = new Staple({ clock, logger, http, changed: () => this.#update() })
  }

  /** Reads the files, and what the home holds of an authority. Throws `NODE_CERTIFICATE` and `AUTHORITY_STORE`. */
  static async open(parts: CertificateParts): Promise<AgentCertificates> {
    const { settings, material, home, logger } = parts
    await using opened = new AsyncDisposableStack()
    const certificates = opened.use(new AgentCertificates(parts))
    const paths = materialPaths(material, settings)
    const texts = certificates.follow({
      paths,
      error: certificateError,
      check: (read) => checkMaterial(materialOf(material, read), paths),
      adopt: (read) => certificates.#adopt(read),
    })
    const { chain, anchors } = materialOf(material, texts)
    certificates.#hasOwnChain = chain !== undefined
    const isEnrolled = (await home.store.get(heldCertificateName)) !== undefined
    const admits = settings.admission !== 'ignore'
    const { delegator } = parts
    if (isEnrolled || admits || (anchors ?? delegator) !== undefined)
      await certificates.#openKeeper()
    certificates.#adopt(texts)
    if (delegator !== undefined) await certificates.#keepDelegated(delegator)
    if (admits && !certificates.#knowsAuthority)
      logger.log('warn', 'no-authorities', { mend: 'set certificates.anchorsFile, or enrol' })
    opened.move()
    return certificates
  }

  /** Static, because programs have no use for it. */
  static keeperOf(certificates: AgentCertificates): CertificateKeeper | undefined {
    return certificates.#keeper
  }

  get settings(): CertificateParts['settings'] {
    return this.#parts.settings
  }

  /** Whether the certificates of peers are checked. That begins when the agent knows an authority. */
  get isChecking(): boolean {
    const { admission, revocation } = this.#parts.settings
    return admission !== 'ignore' || (revocation !== 'off' && this.#knowsAuthority)
  }

  get #knowsAuthority(): boolean {
    return this.#anchors.length > 0 || (this.#keeper?.trust ?? this.#grant) !== undefined
  }

  /** The authorities in the settings, in the newest trust bundle and of a delegator, and what the bundles distrust. */
  get #authorities(): Pick<DelegationGrant, 'anchors' | 'distrusted'> {
    const { roots = [], distrusted = [] } = this.#keeper?.trust ?? {}
    const { anchors = [], distrusted: delegated = [] } = this.#grant ?? {}
    return {
      anchors: [...this.#anchors, ...roots.map(({ encoded }) => encoded), ...anchors],
      distrusted: [...distrusted, ...delegated],
    }
  }

  get clock(): Clock {
    return this.#parts.clock
  }

  /** What the agent shows to peers in sessions. */
  get credentials(): Credentials | undefined {
    return this.#credentials
  }

  /** What it shows in their place, if it has a delegator. */
  get delegated(): Credentials | undefined {
    return this.#delegated
  }

  /** What the agent shows in TLS. Undefined if there is no key. */
  get identity(): TlsIdentity | undefined {
    return this.#identity
  }

  /**
   * Returns why a peer of TLS is refused, or undefined. TLS cannot carry hybrid issuers, so those of
   * this agent's own chain may stand above the peer's certificate.
   */
  verifyTls(peer: TlsPeer, isRequired: boolean): string | undefined {
    const chain = peer.chain.length === 0 ? [] : [...peer.chain, ...this.#hybridIssuers]
    return this.peers.verifyTls({ ...peer, chain }, isRequired)
  }

  /**
   * Gets a certificate from an authority with a token of `myelin ca token`. The agent shows it at
   * once, renews it at half of its validity, and checks the certificates that its peers have from
   * that authority. Throws `AUTHORITY_REMOTE`.
   */
  async enrol(token: string): Promise<HeldCertificate> {
    if (this.#isClosed) throw certificateError('the agent is closed; create a new one')
    const keeper = await this.#openKeeper()
    const isFirst = keeper.current === undefined
    const held = await keeper.enrol(token)
    this.#trust()
    if (isFirst) for (const enrolled of this.#enrolmentWatchers) await enrolled()
    return held
  }

  /** Lets another agent show this agent's certificate, for up to a day. Throws `NODE_CERTIFICATE`. */
  async delegate(delegate: AgentId): Promise<DelegationGrant> {
    const { grantDelegation } = await import('./delegation-grant.ts')
    const { credentials, peers, clock } = this
    const { keys } = this.#parts.home
    return await grantDelegation(delegate, {
      keys,
      credentials,
      peers,
      clock,
      ...this.#authorities,
    })
  }

  /** Calls `enrolled` when the agent has got its first certificate. `enrol` waits for it. @internal */
  watchEnrolment(enrolled: () => unknown): Disposable {
    this.#enrolmentWatchers.add(enrolled)
    return { [Symbol.dispose]: () => void this.#enrolmentWatchers.delete(enrolled) }
  }

  /** Shows this certificate from now on. Throws `NODE_CERTIFICATE`. */
  show(own: OwnCertificate): void {
    checkMaterial(own, new Map())
    const chain = certificatesIn(own.chain, 'the chain')
    this.#shown = own
    this.#staple.of(chain)
    this.#update()
  }

  /**
   * Reads files that other programs renew, and follows them until this is closed. Throws the error
   * that `error` creates.
   */
  follow(parts: Omit<PemFilesParts, 'clock' | 'logger'>): PemTexts {
    const { clock, logger } = this.#parts
    const files = new PemFiles({ ...parts, clock, logger })
    this.#held.push(files)
    return files.texts
  }

  /** Gets OCSP answers for another certificate than the agent's, until this is closed. */
  staple(changed: () => void): Staple {
    const { clock, logger, http } = this.#parts
    const staple = new Staple({ clock, logger, http, changed })
    this.#held.push(staple)
    return staple
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const held of this.#held) held[Symbol.dispose]()
    this.#staple[Symbol.dispose]()
    this.#isClosed = true
    await this.#openingKeeper?.catch(() => {})
    await this.#keeper?.[Symbol.asyncDispose]()
    await this.#lists?.[Symbol.asyncDispose]()
    await this.#noteMutex.settled()
    this.#keeper = undefined
  }

  async #keepDelegated(delegator: Delegator): Promise<void> {
    const { keepDelegated } = await import('./delegation-grant.ts')
    const { home, clock, logger } = this.#parts
    const closing = new AbortController()
    this.#held.push({ [Symbol.dispose]: () => closing.abort() })
    const adopt = (grant: DelegationGrant) => {
      this.#grant = grant
      this.#delegated = credentialsOf([grant.delegation])
      this.#trust()
    }
    const { signal } = closing
    await keepDelegated(delegator, { delegate: home.keys.agent, clock, logger, signal, adopt })
  }

  /** Only an agent that enrols, or verifies certificates, loads the client of authorities. */
  #openKeeper(): Promise<CertificateKeeper> {
    this.#openingKeeper ??= this.#loadKeeper().catch((error) => {
      this.#openingKeeper = undefined
      throw error
    })
    return this.#openingKeeper
  }

  async #loadKeeper(): Promise<CertificateKeeper> {
    const { settings, home, clock, random, logger, log } = this.#parts
    const { CertificateKeeper } = await import('@myelin/authority')
    const { noteFailedRenewal, noteIfRevoked } = await import('./certificate-notes.ts')
    const { StoredLists } = await import('./stored-lists.ts')
    const { verifier } = this
    this.#lists ??= await StoredLists.open({ store: home.store, verifier, clock, logger })
    const note = (write: () => Promise<void>) => {
      void this.#noteMutex.run(write)
    }
    const showHeld = (held: HeldCertificate | undefined) => {
      if (!this.#hasOwnChain && held !== undefined) this.show(pemOf(held))
    }
    const keeper = await CertificateKeeper.open({
      store: home.store,
      clock,
      random,
      log: withFeedFailures(logger, log),
      http: this.#parts.http,
      agent: home.keys,
      attester: async (demand) =>
        (await import('@myelin/attestation')).machineAttester({
          tcti: settings.evidenceTcti,
          command: settings.evidenceCommand,
          chainFile: settings.evidenceChainFile,
          collateralFile: settings.evidenceCollateralFile,
        })(demand),
      followsLists: settings.revocation !== 'off',
      events: {
        certificateChanged: showHeld,
        trustChanged: () => this.#trust(),
        listChanged: (list) => {
          this.#takeList(list)
          note(() => noteIfRevoked(home.store, this.#keeper?.current, { list, clock }))
        },
        renewalFailed: (held, error) => note(() => noteFailedRenewal(home.store, held, error)),
      },
    })
    this.#keeper = keeper
    showHeld(keeper.current)
    return keeper
  }

  #update(): void {
    if (this.#shown === undefined) return
    const { chain, key } = this.#shown
    const ocsp = this.#staple.response
    const certificates = certificatesIn(chain, 'the chain')
    this.#credentials = credentialsOf(certificates, ocsp)
    const shown = chainForTls(certificates)
    this.#hybridIssuers = certificates.slice(shown.length)
    const cert = shown.map((certificate) => encodePem('CERTIFICATE', certificate)).join('')
    this.#identity = key === undefined ? undefined : { key, cert, ocsp }
  }

  /** Applies the current material of program and files, which `checkMaterial` has accepted. */
  #adopt(texts: PemTexts): void {
    const material = materialOf(this.#parts.material, texts)
    const { chain, key, anchors } = material
    const isSame = this.#adopted.chain === chain && this.#adopted.key === key
    this.#adopted = material
    // Otherwise the program may have set another certificate in the meantime.
    if (chain !== undefined && !isSame) this.show({ chain, key })
    this.#anchors = anchors === undefined ? [] : certificatesIn(anchors, 'the authorities')
    this.#trust()
  }

  #trust(): void {
    const { anchors, distrusted } = this.#authorities
    this.verifier.distrustKeys(distrusted)
    this.verifier.updateAnchors(anchors)
  }

  #takeList(list: Uint8Array): void {
    const taken = this.verifier.updateCrl(list)
    // A list is verified, and so stored, only with the certificate of its issuer, which no peer may have shown yet.
    const own = this.#keeper?.current?.chain
    if (own !== undefined) this.verifier.verifyExpired(own)
    if (taken.ok) return
    this.#parts.log.record({
      kind: 'revocation-list-refused',
      severity: 'warning',
      reason: taken.fault,
    })
  }

  /** An admitted peer may be revoked later, and in the mode `hard` its admission waits for these lists. */
  #followLists(path: VerifiedCertificate['path']): void {
    if (this.#parts.settings.revocation === 'off') return
    try {
      this.#keeper?.followListsOf(path)
    } catch (error) {
      this.#parts.logger.log('warn', 'revocation-list-not-followed', {
        error: describeError(error),
      })
    }
  }
}

/**
 * If an authority cannot be reached, this is a security event, because agents that it revokes would
 * stay connected.
 */
function withFeedFailures(logger: Logger, log: SecurityLog): Logger {
  return {
    child: (fields) => withFeedFailures(logger.child(fields), log),
    log: (level, event, fields) => {
      if (event !== 'feed-failed') logger.log(level, event, fields)
      else {
        const { url, error } = fields ?? {}
        const detail = `${url}: ${error}`
        log.record({ kind: 'authority-unheard', severity: 'warning', detail })
      }
    },
  }
}

function verifierOf({ settings, clock }: CertificateParts): CertificateVerifier {
  const { network, trustDomain, organizations, revocation } = settings
  return new CertificateVerifier({
    clock,
    revocation,
    anchors: [],
    policy: {
      ...(network === undefined ? {} : { network }),
      ...(trustDomain === undefined ? {} : { trustDomain }),
      ...(organizations.length === 0 ? {} : { organizations }),
    },
  })
}

function pemOf({ chain, key }: HeldCertificate): OwnCertificate {
  return {
    chain: chain.map((one) => encodePem('CERTIFICATE', one)).join(''),
    key: key.exportPem(),
  }
}
