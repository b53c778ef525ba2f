// QUIC by OpenSSL, over UDP ports of our own.

import { decodeSocketName } from '../../udp/socket-name.ts'
import type { OpenPort } from '../../udp/udp-port.ts'
import type {
  EngineAdmission,
  EngineClient,
  EngineConnection,
  EngineDial,
  EngineServer,
  EngineSettings,
  QuicEngine,
} from '../quic-engine.ts'
import type { ConnectionFacts } from './connection-facts.ts'
import type { QuicOpenssl } from './openssl-choice.ts'
import { makeQuicCertificate } from './quic-certificate.ts'
import { QuicPort, type QuicPortOptions } from './quic-port.ts'
import type { QuicRoute } from './quic-route.ts'
import { tlsContexts } from './tls-contexts.ts'

/** Stand for all interfaces. */
const wildcards = { 4: '0.0.0.0', 6: '::' } as const

type PortParts = Pick<QuicPortOptions, 'openssl' | 'contexts' | 'settings' | 'openPort'>

export async function opensslEngine(
  { calls: openssl }: QuicOpenssl,
  settings: EngineSettings,
  openPort?: OpenPort,
): Promise<QuicEngine> {
  const contexts = tlsContexts(openssl, await makeQuicCertificate())
  const parts = { openssl, contexts, settings, openPort }
  /** The listeners on all interfaces, by the host that stands for them. */
  const open = new Map<string, OpensslServer>()
  return {
    listen: async (host, port, admission) => {
      const left = () => void (open.get(host) === server && open.delete(host))
      const server: OpensslServer = await OpensslServer.open(
        { ...parts, host, port },
        admission,
        left,
      )
      if (host === wildcards[4] || host === wildcards[6]) open.set(host, server)
      return server
    },
    // Dialling from the port of a listener takes one port of a firewall for both, and a NAT learns
    // where the listener is.
    client: async (family) => {
      const host = wildcards[family]
      const shared = open.get(host)?.share()
      return new OpensslClient(shared ?? (await QuicPort.open({ ...parts, host, port: 0, family })))
    },
  }
}

class OpensslServer implements EngineServer {
  readonly #ready: EngineConnection[] = []
  readonly #waiting: PromiseWithResolvers<EngineConnection>[] = []
  readonly #left: () => void
  #port: QuicPort | undefined
  #isClosed = false

  private constructor(left: () => void) {
    this.#left = left
  }

  /** `left` is called when the server closes. */
  static async open(
    parts: PortParts & { readonly host: string; readonly port: number },
    admission: EngineAdmission,
    left: () => void,
  ): Promise<OpensslServer> {
    const self = new OpensslServer(left)
    const family = parts.host.includes(':') ? 6 : 4
    const accepted = (route: QuicRoute, facts: ConnectionFacts) => self.#accepted(route, facts)
    self.#port = await QuicPort.open({ ...parts, family, events: { accepted, admission } })
    return self
  }

  get port(): number {
    return this.#port?.udp.port ?? 0
  }

  /** The port for a client, which has to leave it. */
  share(): QuicPort | undefined {
    return this.#port?.join()
  }

  accept(): Promise<EngineConnection> {
    if (this.#isClosed) return Promise.reject(new Error('server closed'))
    const ready = this.#ready.shift()
    if (ready !== undefined) return Promise.resolve(ready)
    const waiting = Promise.withResolvers<EngineConnection>()
    this.#waiting.push(waiting)
    return waiting.promise
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#left()
    this.#port?.refuseAll()
    for (const { reject } of this.#waiting.splice(0)) reject(new Error('server closed'))
    await this.#port?.leave()
  }

  #accepted(route: QuicRoute, facts: ConnectionFacts): void {
    const connection = connectionOf(route, facts)
    if (connection === undefined) return
    if (this.#isClosed) {
      queueMicrotask(() => route.connection.abort())
      return
    }
    const waiting = this.#waiting.shift()
    if (waiting === undefined) this.#ready.push(connection)
    else waiting.resolve(connection)
  }
}

class OpensslClient implements EngineClient {
  readonly #port: QuicPort

  constructor(port: QuicPort) {
    this.#port = port
  }

  dial(host: string, port: number): EngineDial {
    const { route, facts } = this.#port.dial(host, port)
    const connection = facts.then((known) => {
      const open = connectionOf(route, known)
      if (open === undefined) throw new Error('cryptographic handshake: the peer proves no key')
      return open
    })
    connection.catch(() => {})
    return { connection, cancel: () => route.connection.abort() }
  }

  close(): void {
    void this.#port.leave()
  }
}

/** Ends a connection whose peer has shown nothing to which a session could be bound. */
function connectionOf(
  route: QuicRoute,
  { channelBinding }: ConnectionFacts,
): EngineConnection | undefined {
  if (channelBinding === undefined) {
    // This is called during a turn of the connection, which has to finish first.
    queueMicrotask(() => route.connection.abort())
    return undefined
  }
  return { link: route.connection, ...decodeSocketName(route.peer), channelBinding }
}
