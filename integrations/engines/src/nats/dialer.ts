// Opens the connections to NATS for mail, clusters, jobs and bridges: the login, TLS, and the choice
// among the servers. The client does not reconnect by itself, since it would hide why it fails, and
// send writes that their callers have given up.

import { AsyncLocalStorage } from 'node:async_hooks'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { isIP, type Socket } from 'node:net'
import { type Clock, utf8Encode } from '@myelin/base'
import type { Authenticator, ConnectionOptions, NatsConnection } from '@nats-io/transport-node'
import { within } from '../key-values/failover.ts'
import { patienceMs } from '../key-values/limits.ts'
import type { StoreAddress } from '../key-values/store-address.ts'
import { isOverLimit, LimitTrouble, Trouble } from '../key-values/trouble.ts'
import { errorOfClient } from './faults.ts'

export type NatsClient = typeof import('@nats-io/transport-node')

/** How long a connection may take to open, in ms. */
const connectMs = 5000
/** How often an address that does not greet is called, since a load balancer may choose another server. */
const roundsMax = 3
const noGreeting = 'the connection was closed before a server greeted'
/** A full server says so without TLS and closes at once, so the client reports one of these instead. */
const hangUps = ['EPIPE', 'ECONNRESET', 'ERR_SSL_WRONG_VERSION_NUMBER']

const socketsOf = new WeakMap<NatsConnection, readonly Socket[]>()

export interface NatsDialerParts {
  readonly client: NatsClient
  readonly address: StoreAddress
  readonly clock: Clock
  /** A connection is closed when two pings in a row, at this distance, get no answer. */
  readonly pingMs?: number | undefined
  /** Called with each host that a server advertises. */
  found?(host: string): void
}

export class NatsDialer {
  readonly client: NatsClient
  readonly place: string
  readonly #parts: NatsDialerParts
  #advertised: readonly string[] = []
  #lastHost = ''

  constructor(parts: NatsDialerParts) {
    this.client = parts.client
    this.place = `NATS at ${parts.address.hosts.join(', ')}`
    this.#parts = parts
  }

  /** In the order in which they are tried. The one that was used last comes last. */
  get hosts(): readonly string[] {
    const hosts = [...new Set([...this.#parts.address.hosts, ...this.#advertised])]
    return [...hosts.splice(hosts.indexOf(this.#lastHost) + 1), ...hosts]
  }

  /** Calls the next host too while one is silent, and keeps the first connection. Throws `Trouble`. */
  async dial(hosts: readonly string[] = this.hosts): Promise<NatsConnection> {
    const failures = new Map<string, Error>()
    const attempts: Promise<unknown>[] = []
    const won = Promise.withResolvers<void>()
    let winner: NatsConnection | undefined
    const attempt = async (host: string): Promise<void> => {
      const connection = await this.#logIn(host)
      if (winner !== undefined) return await connection.close()
      winner = connection
      this.#lastHost = host
      void this.#followAdvertised(connection)
      won.resolve()
    }
    for (const host of Array.from({ length: roundsMax }, () => hosts).flat()) {
      const failure = failures.get(host)
      if (winner !== undefined || (failure && failure.message !== noGreeting)) continue
      const ended = attempt(host).catch((error) =>
        failures.set(host, errorOfClient(this.place, error)),
      )
      attempts.push(ended)
      await within(this.#parts.clock, patienceMs, Promise.race([ended, won.promise]))
    }
    await Promise.race([Promise.all(attempts), won.promise])
    if (winner !== undefined) return winner
    const errors = [...failures.values()]
    const refusal = errors.find((error) => error instanceof Trouble && error.kind === 'refused')
    const reasons = new Set(errors.map(({ message }) => message))
    const Kind = errors.some(isOverLimit) ? LimitTrouble : Trouble
    throw refusal ?? new Kind('down', [...reasons].join('; '), errors[0]?.cause)
  }

  async #logIn(host: string): Promise<NatsConnection> {
    const { client, address, pingMs = 10_000 } = this.#parts
    // A file may be missing for a moment while it is replaced.
    const renewed = (await address.readAgain?.().catch(() => undefined)) ?? address
    const { user = renewed.user, password = renewed.password } = address.login ?? {}
    const { ca, cert, key } = renewed
    // The client gives TLS no name for an IP address, so a certificate for "localhost" would pass.
    const tls = {
      host: certifiedNameOf(host, address),
      ...(ca && { ca }),
      ...(cert && { cert, key }),
    }
    const authenticator = authenticatorsOf(client, renewed)
    const open = (login: ConnectionOptions): Promise<NatsConnection> =>
      connect(client, {
        servers: host,
        authenticator,
        ...login,
        // Without this option, the client uses TLS only if the server offers it.
        ...(address.scheme === 'tls' && { tls: tls as object }),
        reconnect: false,
        timeout: connectMs,
        pingInterval: pingMs,
        // `NatsServer` counts the open pings, since they may only wait behind a transfer.
        maxPingOut: Number.MAX_SAFE_INTEGER,
      })
    if (user === undefined) return await open({})
    if (password !== undefined) return await open({ user, pass: password })
    if (authenticator.length > 0) return await open({ user })
    // The tools of NATS read nats://WORD@host as a token. It can also be a user without a password.
    return await open({ token: user }).catch((error: unknown) =>
      error instanceof client.AuthorizationError ? open({ user }) : Promise.reject(error),
    )
  }

  async #followAdvertised(connection: NatsConnection): Promise<void> {
    const { address, found } = this.#parts
    // Advertised addresses may be of no use from here, so a list that was given wins.
    if (address.hosts.length > 1) return
    const note = (): void => {
      const hosts = connection.info?.connect_urls ?? []
      // A server that is cut off advertises only itself.
      const known = new Set([...hosts, ...this.#advertised])
      this.#advertised = [...known].slice(0, hosts.length + 2).sort()
      for (const host of hosts) found?.(host)
    }
    note()
    for await (const { type } of connection.status()) if (type === 'update') note()
  }
}

/**
 * Servers advertise each other before TLS begins, mostly by IP address. Anybody can have a public
 * certificate for a host of their own, so an advertised host counts as the name only with `ca`.
 */
export function certifiedNameOf(
  host: string,
  { hosts: given, ca }: Pick<StoreAddress, 'hosts' | 'ca'>,
): string {
  const candidates = given.length > 1 ? [host] : ca ? [host, ...given] : given
  const names = candidates.map((one) => one.replace(/:\d+$/, '').replace(/^\[|\]$/g, ''))
  return names.find((name) => isIP(name) === 0) ?? (names[0] as string)
}

/** The client counts only whole messages. */
export function receivedBytesOf(connection: NatsConnection): number {
  return Math.max(0, ...(socketsOf.get(connection) ?? []).map(({ bytesRead }) => bytesRead))
}

function authenticatorsOf(
  client: NatsClient,
  { token, creds, nkey }: StoreAddress,
): Authenticator[] {
  return [
    ...(token ? [client.tokenAuthenticator(token)] : []),
    ...(nkey ? [client.nkeyAuthenticator(utf8Encode(nkey))] : []),
    // The client reads only lines that end with a line feed alone.
    ...(creds ? [client.credsAuthenticator(utf8Encode(`${creds.replaceAll('\r', '')}\n`))] : []),
  ]
}

/** The client leaves its socket open if a server never greets, which would keep the process alive. */
async function connect(client: NatsClient, options: ConnectionOptions): Promise<NatsConnection> {
  const sockets: Socket[] = []
  const scope = new AsyncLocalStorage<Socket[]>()
  const note = (event: unknown): void =>
    void scope.getStore()?.push((event as { socket: Socket }).socket)
  subscribe('net.client.socket', note)
  try {
    const connection = await scope.run(sockets, () => client.connect(options))
    socketsOf.set(connection, sockets)
    return connection
  } catch (error) {
    for (const socket of sockets) socket.destroy()
    const { code = '' } = (error ?? {}) as NodeJS.ErrnoException
    // These are the client's words for a socket that ends without an error.
    // biome-ignore lint/plugin: the text is that of NATS' client
    const isClosed = hangUps.includes(code) || /an undefined error/.test(String(error))
    if (isClosed && !sockets.at(-1)?.bytesRead) throw new Trouble('down', noGreeting, error)
    if (!hangUps.includes(code)) throw error
    const mend = 'if it is full, raise the limit max_connections, or else check cert= and its log'
    throw new LimitTrouble('down', `the server hangs up after its greeting; ${mend}`, error)
  } finally {
    unsubscribe('net.client.socket', note)
  }
}
