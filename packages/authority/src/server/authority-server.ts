// The server of `myelin ca serve`: it answers HTTP and HTTPS requests, and does regular
// maintenance.

import { constants } from 'node:crypto'
import type { ServerOptions, Server as TlsServer } from 'node:https'
import { hostname } from 'node:os'
import { backoffMs, describeError, openMetricsType, type Rate, type Timer } from '@myelin/base'
import { type HttpServer, serveHttp } from '@myelin/base/http'
import type { GeneralName } from '@myelin/identity/x509'
import type { CredentialDesk } from '../anonymous/credential-desk.ts'
import { hostsOf } from '../authority-urls.ts'
import type { CertificateAuthority } from '../certificate-authority.ts'
import { AuthorityError, lacksMembers } from '../errors.ts'
import {
  connectionsMax,
  enrolmentRate,
  maintainMs,
  publicRate,
  requestMsMax,
  serverBackoff,
  waitMsMax,
} from '../limits.ts'
import { ChangeWatch } from '../register/change-watch.ts'
import { authorityMetrics } from './authority-metrics.ts'
import { ContextRenewal } from './context-renewal.ts'
import { enrolmentRoutes } from './enrolment-routes.ts'
import { publicRoutes } from './public-routes.ts'
import { ReplicaPoll } from './replica-poll.ts'
import { RequestRates } from './request-rates.ts'
import { handlerOf, type Routes, type StatusCounts } from './routes.ts'
import { makeServerContext, type ServerContext } from './server-context.ts'

/** An address to listen on. */
export interface ListenAddress {
  readonly host: string
  /** 0 chooses a free port. */
  readonly port: number
}

/** The address for enrolment. */
export interface EnrolmentAddress extends ListenAddress {
  /** Host names and addresses at which it is reached. They are in its certificate. */
  readonly names: readonly GeneralName[]
}

interface Site {
  readonly routes: Routes
  /** The rate limit for the requests of one address. */
  readonly rate: Rate
  readonly tls?: ServerOptions
}

/** Options of the server. */
export interface AuthorityServerOptions {
  readonly authority: CertificateAuthority
  /** The HTTP address for revocation lists, OCSP and the trust bundle. */
  readonly http?: ListenAddress | undefined
  /** The HTTPS address for join tokens and renewal. */
  readonly https?: EnrolmentAddress | undefined
  /**
   * The address of `GET /metrics` for Prometheus. It reveals how many certificates there are, so do
   * not make it public.
   */
  readonly metrics?: ListenAddress | undefined
  /** Whether members get anonymous credentials at the HTTPS address (docs/guides/hiding/anonymous-credentials.md). */
  readonly issuesCredentials?: boolean | undefined
  /** Whether an IP address is that of a web server which names its clients in X-Forwarded-For. */
  readonly isTrustedProxy?: ((address: string) => boolean) | undefined
}

/** A running authority server. Dispose it to stop. */
export class AuthorityServer implements AsyncDisposable {
  readonly #authority: CertificateAuthority
  readonly #watch: ChangeWatch
  readonly #servers: HttpServer[] = []
  readonly #counts: StatusCounts = new Map()
  /** The names of all addresses together, because one name may lead to all of them. */
  readonly #names: readonly string[]
  readonly #isTrustedProxy: AuthorityServerOptions['isTrustedProxy']
  readonly #replica: ReplicaPoll | undefined
  #renewal: ContextRenewal | undefined
  #desk: CredentialDesk | undefined
  #timer: Timer | undefined
  #isClosed = false

  private constructor({ authority, https, isTrustedProxy }: AuthorityServerOptions) {
    this.#isTrustedProxy = isTrustedProxy
    this.#authority = authority
    this.#names = [...hostsOf(authority.url, https?.names ?? []), hostname()]
    this.#watch = new ChangeWatch(authority.parts.register, authority.parts.clock)
    this.#replica = authority.parts.members && new ReplicaPoll(authority.parts)
  }

  /**
   * Resolves when the server is listening. Throws `AUTHORITY_REMOTE` if it cannot listen on an
   * address.
   */
  static async start(options: AuthorityServerOptions): Promise<AuthorityServer> {
    const { http, https, metrics } = options
    options.authority.requireConfirmed()
    const server = new AuthorityServer(options)
    try {
      if (options.issuesCredentials) {
        const { CredentialDesk } = await import('../anonymous/credential-desk.ts')
        server.#desk = await CredentialDesk.open(options.authority.parts)
      }
      await server.#maintain()
      if (http !== undefined) await server.#openPublic(http)
      if (https !== undefined) await server.#openEnrolment(https)
      if (metrics !== undefined) await server.#openMetrics(metrics)
      return server
    } catch (error) {
      await server[Symbol.asyncDispose]()
      throw error
    }
  }

  /** The number of responses so far, by HTTP status. */
  get counts(): ReadonlyMap<number, number> {
    return this.#counts
  }

  /** The ports in the order http, https, metrics. */
  get ports(): readonly number[] {
    return this.#servers.map(({ port }) => port)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    this.#renewal?.[Symbol.dispose]()
    this.#replica?.[Symbol.dispose]()
    this.#watch[Symbol.dispose]()
    await Promise.all(this.#servers.map((server) => server[Symbol.asyncDispose]()))
    await this.#desk?.[Symbol.asyncDispose]()
  }

  async #openMetrics(address: ListenAddress): Promise<void> {
    const counts = this.#counts
    const waiting = () => this.#watch.waiting
    const metrics = authorityMetrics({ authority: this.#authority, counts, waiting })
    const headers = { 'content-type': openMetricsType }
    const routes: Routes = ({ method, path }) =>
      method === 'GET' && path === '/metrics'
        ? { status: 200, headers, body: metrics.text() }
        : { status: 404, body: 'the metrics are at /metrics\n' }
    await this.#listen(address, { routes, rate: publicRate })
  }

  async #openPublic(address: ListenAddress): Promise<void> {
    const routes = publicRoutes(this.#authority, this.#watch)
    await this.#listen(address, { routes, rate: publicRate })
  }

  async #openEnrolment(address: EnrolmentAddress): Promise<void> {
    const answer = enrolmentRoutes(this.#authority, this.#desk)
    const routes: Routes = async (request) => {
      // Another member may have issued the client's certificate a moment ago.
      await this.#replica?.poll()
      return await answer(request)
    }
    const make = async (isRepeated = false) => {
      // The issuer may need a successor first. The regular maintenance logs the failures.
      if (isRepeated) await this.#authority.maintain().catch(() => {})
      return await makeServerContext(this.#authority, address.names)
    }
    const { context, ...served } = await (this.#authority.parts.members?.whenPresent(make) ??
      make())
    // TLS itself refuses no client: one with a join token has no certificate, and one with an
    // invalid certificate gets an explanation. There are no TLS tickets, so a client shows its
    // certificate each time.
    const tls = {
      requestCert: true,
      rejectUnauthorized: false,
      secureOptions: constants.SSL_OP_NO_TICKET,
      ...context,
    }
    const { server } = await this.#listen(address, { routes, rate: enrolmentRate, tls })
    const use = (next: ServerContext) =>
      (server as TlsServer).setSecureContext({ ...next, secureOptions: tls.secureOptions })
    const parts = { authority: this.#authority, names: address.names, use }
    this.#renewal = new ContextRenewal(parts, served)
  }

  async #listen({ host, port }: ListenAddress, { routes, rate, tls }: Site): Promise<HttpServer> {
    const { clock, log } = this.#authority.parts
    const rates = new RequestRates(clock, rate)
    const answer = handlerOf(routes, {
      names: [host, ...this.#names],
      rates,
      isTrustedProxy: this.#isTrustedProxy,
      log,
      counts: this.#counts,
    })
    const options = { ...serverOptions, host, port, tls, logger: log }
    const server = await serveHttp(options, answer).catch((cause: Error) => {
      const message = `cannot listen on ${host}:${port} (${cause.message}); choose another port`
      throw new AuthorityError('AUTHORITY_REMOTE', message, { kind: 'usage', cause })
    })
    this.#servers.push(server)
    return server
  }

  async #maintain(failures = 0): Promise<void> {
    const { clock, log, random } = this.#authority.parts
    let next = 0
    try {
      await this.#authority.maintain()
      for (const { kind, about, endsMs } of this.#authority.warnings)
        log.log('warn', kind, { about, ends: new Date(endsMs).toISOString() })
    } catch (error) {
      log.log('error', 'maintenance-failed', { error: describeError(error) })
      // Members that start with the server are there in a moment, and the lists may have expired.
      if (lacksMembers(error)) next = failures + 1
    }
    const waitMs = next === 0 ? maintainMs : backoffMs(next, random, serverBackoff)
    if (!this.#isClosed) this.#timer = clock.setTimer(waitMs, () => void this.#maintain(next))
  }
}

const serverOptions = {
  name: 'authority',
  requestMs: requestMsMax,
  connectionsMax,
  // The time between two requests of one connection. It is longer than a wait, so that polling
  // clients can keep theirs.
  limits: { keepAliveTimeout: waitMsMax + requestMsMax, maxHeaderSize: 8192 },
} as const
