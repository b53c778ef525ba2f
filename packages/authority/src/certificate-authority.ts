// The certificate authority. A request is only answered when its result is durable and in the audit
// log. If a request is refused, a fault is returned. Errors such as a broken disk or a closed key
// provider are thrown.

import { randomUUID } from 'node:crypto'
import { dirname, resolve } from 'node:path'
import {
  type Clock,
  equalBytes,
  type Logger,
  type Random,
  type Result,
  silentLogger,
} from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import type { KeyProvider } from '@myelin/identity'
import { type CertificateRequest, networkUri, type RevocationReason } from '@myelin/identity/x509'
import { restoreConfirmation, restoreHold } from '@myelin/storage'
import type { HttpRules } from '@myelin/transport/http'
import { EvidenceDesk } from './attested/evidence-desk.ts'
import { Measurements } from './attested/measurements.ts'
import { type AuthorityWarning, authorityWarnings } from './authority-warnings.ts'
import { AuthorityError, MembersError } from './errors.ts'
import type { ClusterGrantsReader } from './grant-sources.ts'
import { EnrolmentTokens } from './issuing/enrolment-tokens.ts'
import {
  type IssuanceFault,
  type IssuedCertificate,
  issueCertificate,
  type RenewalFault,
  renewCertificate,
} from './issuing/issuance.ts'
import type { IssuanceRequest } from './issuing/issuance-policy.ts'
import type { Issuer, IssuerSettings } from './issuing/issuer.ts'
import {
  adoptIssuer,
  makeIssuer,
  renewIssuers,
  requestIssuer,
  signIssuerRequest,
} from './issuing/issuer-maker.ts'
import { checkUrl, IssuerTable, issuerError } from './issuing/issuer-table.ts'
import { Recovery } from './issuing/recovery.ts'
import type { MemberLink } from './members/member-link.ts'
import type { AuthorityAudit } from './ports.ts'
import { AuditOutbox } from './register/audit-outbox.ts'
import { CertificateRegister, type StoredCertificate } from './register/certificate-register.ts'
import { distrustIssuer } from './revocation/distrust.ts'
import { ListPublisher, type PublishedList } from './revocation/list-publisher.ts'
import { OcspResponder } from './revocation/ocsp-responder.ts'
import {
  type RevocationFault,
  type RevokingParts,
  revokeCertificate,
} from './revocation/revocation.ts'
import { TrustBundles } from './revocation/trust-bundles.ts'

/** Options of an authority. */
export interface AuthorityOptions {
  /** The file of the register. `:memory:` keeps it in memory until the process ends. */
  readonly path: string
  readonly keys: KeyProvider
  /**
   * The address of revocation lists, OCSP and issuers, such as `http://ca.example.org:8080`. The
   * register stores it.
   */
  readonly url?: string | undefined
  /**
   * The address for this process if the register has none. It is not stored, and members do not
   * accept it.
   */
  readonly fallbackUrl?: string | undefined
  /**
   * The UUID of the network whose agents get certificates. By default a new one is created. The
   * register stores it.
   */
  readonly network?: string | undefined
  readonly clock?: Clock
  readonly random?: Random
  readonly log?: Logger
  /**
   * The audit log. With `later`, another process will hold it, and events wait in the register
   * until then.
   */
  readonly audit?: AuthorityAudit | 'later' | undefined
  /** Asks a member of the cluster, if `useGrants` has named a list of grants there. */
  readonly readGrants?: ClusterGrantsReader | undefined
  /** The way to the members, if these share the keys of the issuers. `keys` then has none of them. */
  readonly members?: MemberLink | undefined
  /** The proxy and the TLS rules for requests to the RPC server of grants. */
  readonly http?: HttpRules | undefined
}

/** Issues and revokes certificates. */
export class CertificateAuthority implements Disposable {
  readonly issuers: IssuerTable
  readonly measurements: Measurements
  readonly lists: ListPublisher
  readonly bundles: TrustBundles
  readonly ocsp: OcspResponder
  readonly tokens: EnrolmentTokens
  readonly recovery: Recovery
  /** For the other classes of this package. */
  readonly parts: RevokingParts
  readonly #folder: string
  readonly #isHeld: () => boolean

  private constructor(parts: RevokingParts, path: string) {
    this.#folder = dirname(resolve(path))
    this.#isHeld = restoreHold(path === ':memory:' ? undefined : this.#folder, 'peers')
    this.parts = parts
    this.issuers = parts.issuers
    this.measurements = new Measurements(parts)
    this.lists = parts.lists
    this.bundles = new TrustBundles(parts)
    this.ocsp = new OcspResponder(parts)
    this.tokens = new EnrolmentTokens(parts)
    this.recovery = new Recovery(parts)
  }

  /** Opens or creates a register. Throws `AUTHORITY_STORE`. The caller closes the key provider. */
  static async open(options: AuthorityOptions): Promise<CertificateAuthority> {
    const { clock = systemClock, random = systemRandom, log = silentLogger, audit, keys } = options
    const register = CertificateRegister.open(options.path)
    const { url, network } = options
    if (url !== undefined) checkUrl(url)
    // This throws if it is not a UUID.
    if (network !== undefined) networkUri(network)
    const outbox = new AuditOutbox({
      register,
      clock,
      log,
      audit: audit === 'later' ? undefined : audit,
    })
    const { readGrants, http } = options
    const own = { register, keys, clock, random, log, outbox, readGrants, http }
    const members =
      options.members &&
      new (await import('./members/authority-members.ts')).AuthorityMembers(options.members, own)
    // A replica has its settings, and opens even while its cluster does not answer.
    if (!register.isReplicated || (url ?? network) !== undefined)
      await register.write(() => {
        if (url !== undefined) register.set('url', url)
        // From now on, all processes record their events, whether they hold the log or not.
        if (audit !== undefined) register.set('audit', 'yes')
        if (network !== undefined) register.set('network', network.toLowerCase())
        else if (register.setting('network') === undefined) register.set('network', randomUUID())
      })
    const shared = { ...own, keys: members?.keys ?? keys, members }
    const issuers = new IssuerTable(shared)
    const lists = new ListPublisher(shared)
    const evidence = new EvidenceDesk(shared)
    const address = register.setting('url') ?? (members ? undefined : options.fallbackUrl)
    const parts = { ...shared, issuers, lists, evidence, url: address }
    return new CertificateAuthority(parts, options.path)
  }

  /**
   * Throws `AUTHORITY_STORE` until a restore is confirmed. Call it before you hand out lists, trust
   * bundles or OCSP answers, which would undo the revocations since the backup.
   */
  requireConfirmed(): void {
    if (!this.#isHeld()) return
    const hint = `repeat them with "myelin ca revoke", then run: ${restoreConfirmation(this.#folder)}`
    const message = `this authority was restored, and lacks the revocations since its backup; ${hint}`
    throw new AuthorityError('AUTHORITY_STORE', message, { kind: 'usage' })
  }

  /** Changes with each change of the register, by this or another process. */
  get version(): string {
    return this.parts.register.version
  }

  get url(): string | undefined {
    return this.parts.url
  }

  get network(): string {
    return this.parts.register.setting('network') ?? ''
  }

  /** Problems that need attention soon. */
  get warnings(): readonly AuthorityWarning[] {
    return authorityWarnings(this.parts)
  }

  /**
   * Creates a root or an authority below one, with its first revocation list. Throws
   * `AUTHORITY_ISSUER` or `AUTHORITY_KEY`.
   */
  async createIssuer(family: string, settings: IssuerSettings): Promise<Issuer> {
    if (this.issuers.active(family) !== undefined)
      throw issuerError(`an issuer "${family}" exists already; choose another name`)
    const issuer = await makeIssuer(this.parts, family, settings)
    await this.#publish(issuer)
    await this.bundles.refresh()
    return issuer
  }

  /**
   * Returns the DER of a request for an issuer whose certificate another authority signs, such as
   * an offline root.
   */
  requestIssuer(family: string, settings: IssuerSettings): Promise<Uint8Array> {
    return requestIssuer(this.parts, family, settings)
  }

  /** Accepts the certificate chain that answers such a request, in PEM. */
  async adoptIssuer(pem: string): Promise<Issuer> {
    const issuer = await adoptIssuer(this.parts, pem)
    await this.#publish(issuer)
    return issuer
  }

  /** Signs such a request. Returns the chain in DER, from the new certificate to the root. */
  signIssuerRequest(
    request: CertificateRequest,
    settings: IssuerSettings & { readonly parent: string },
  ): Promise<readonly Uint8Array[]> {
    return signIssuerRequest(this.parts, request, settings)
  }

  /** Signs a certificate for an agent, client or server. */
  issue(request: IssuanceRequest): Promise<Result<IssuedCertificate, IssuanceFault>> {
    return issueCertificate(this.parts, request)
  }

  /**
   * Issues a certificate with the same names and rights for a new key. The old one stays valid
   * until it expires. An attested one needs `evidence`, the field "attestation" of the request.
   */
  async renew(
    serialNumber: Uint8Array,
    request: Pick<IssuanceRequest, 'publicKey' | 'agentBinding' | 'grounds'>,
    evidence?: unknown,
  ): Promise<Result<IssuedCertificate, RenewalFault>> {
    this.requireConfirmed()
    return await renewCertificate(this.parts, serialNumber, request, evidence)
  }

  /**
   * Revokes a certificate. Resolves with the revocation list that contains it. If it belongs to an
   * issuer, that is distrusted too.
   */
  async revoke(
    serialNumber: Uint8Array,
    reason: RevocationReason = 'unspecified',
  ): Promise<Result<PublishedList, RevocationFault>> {
    const list = await revokeCertificate(this.parts, serialNumber, reason)
    const isOwn = ({ certificate, distrustedMs }: Issuer) =>
      distrustedMs === undefined && equalBytes(certificate.serialNumber, serialNumber)
    const issuer = list.ok ? this.issuers.all().find(isOwn) : undefined
    if (issuer !== undefined) await this.distrust(issuer.label)
    return list
  }

  /**
   * Returns the valid certificates of one holder, by the common name or the whole subject. An agent
   * that renews has several, and an attacker who has stolen its key may have renewed too.
   */
  validCertificatesOf(name: string): StoredCertificate[] {
    return this.parts.register.validCertificatesOf(name, this.parts.clock.wallMs())
  }

  certificate(serialNumber: Uint8Array): StoredCertificate | undefined {
    return this.parts.register.certificate(serialNumber)
  }

  /** Returns certificates, the newest first. */
  certificates(limit: number, issuer?: string): StoredCertificate[] {
    return this.parts.register.certificates(limit, issuer)
  }

  /**
   * Distrusts an issuer whose key was stolen. Its successor signs from now on. Agents with the new
   * trust bundle refuse everything that it has signed. Its own certificate is revoked if the key of
   * its issuer is available. The issuers below it are replaced too. If a family would be left without
   * an issuer, `withoutSuccessor` is called first, and can throw to stop. Throws `AUTHORITY_ISSUER`.
   */
  distrust(
    label: string,
    withoutSuccessor?: (family: string, reason: Error) => void,
  ): Promise<void> {
    const publish = (issuer: Issuer) => this.#publish(issuer)
    return distrustIssuer(
      { ...this.parts, bundles: this.bundles, publish, withoutSuccessor },
      label,
    )
  }

  /**
   * Does everything that is due: next issuers, outdated revocation lists and the trust bundle. Call
   * it every minute.
   */
  async maintain(): Promise<void> {
    const { clock, members, register } = this.parts
    await register.catchUp()
    // Members need the bundle before the list that revokes their issuer. A failure comes again below.
    if (members !== undefined) await this.bundles.refresh().catch(() => {})
    for (const issuer of await renewIssuers(this.parts)) await this.#publish(issuer)
    for (const issuer of this.issuers.all())
      if (this.lists.isDue(issuer, clock.wallMs())) await this.#publish(issuer)
    await this.bundles.refresh()
    await this.parts.outbox.deliver()
  }

  [Symbol.dispose](): void {
    this.parts.register[Symbol.dispose]()
  }

  async #publish(issuer: Issuer): Promise<void> {
    const key = await this.issuers.keyOf(issuer.label)
    if (key !== undefined && this.parts.clock.wallMs() < issuer.certificate.notAfterMs)
      await this.lists.publish(issuer, key).catch((error: unknown) => {
        // Members may have lost the shares of an issuer that was given up for this reason.
        const isLost = error instanceof MembersError && error.fault === 'key_unknown'
        if (!isLost || issuer.distrustedMs === undefined) throw error
      })
  }
}
