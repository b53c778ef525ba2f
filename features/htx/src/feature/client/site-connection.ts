// Opens the TLS connection to a site, as a browser does or as Node.js does. A site with a name needs a
// certificate for it, as in a browser. Someone on the way could otherwise see the ticket, and try it.

import { once } from 'node:events'
import { connect as connectTcp, Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { connect as connectTls, type TLSSocket } from 'node:tls'
import { type Clock, type Random, RecentMap } from '@myelin/base'
import { TransportError } from '@myelin/transport'
import { readEchConfigs } from '../../tls/ech/ech-config.ts'
import { isAddress } from '../../tls/hello/amend-hello.ts'
import type { HelloTemplate } from '../../tls/hello/template.ts'
import { webSocketTemplate } from '../../tls/hello/websocket-template.ts'
import type { SessionTicket } from '../../tls/session-ticket.ts'
import { sitesMax } from '../limits.ts'
import { BrowserSocket } from './browser-socket.ts'
import { siteJudge } from './site-judge.ts'

export interface SiteConnection {
  readonly stream: Duplex
  /** The TCP connection, or what stands for it. */
  readonly socket: Socket
  /** What the site has chosen, such as `h2`. */
  readonly protocol: string | undefined
  /** Missing without TLS. */
  exportKey?(label: string, length: number): Uint8Array
}

export interface SiteTarget {
  readonly host: string
  readonly port: number
  readonly family?: 0 | 4 | 6 | undefined
  /** The IP address to call, instead of looking up the host. */
  readonly address?: string | undefined
  /** Whether no earlier connection may be resumed. */
  readonly isFresh?: boolean | undefined
  readonly isForWebSocket?: boolean | undefined
}

export interface SiteConnections {
  /** The caller destroys the stream if it gives up. */
  begin(target: SiteTarget): { readonly stream: Duplex; readonly opened: Promise<SiteConnection> }
}

const protocols = ['http/1.1']

export interface SiteParts {
  /** The trusted authorities in PEM. Without them, any certificate will do. */
  readonly authorities?: (() => readonly string[]) | undefined
  /** The ECH configurations of sites, each as `name=base64`. Their names are then encrypted. */
  readonly ech?: readonly string[] | undefined
  readonly random: Random
  readonly clock: Clock
}

export function asBrowser(
  template: HelloTemplate,
  { random, clock, authorities, ech = [] }: SiteParts,
): SiteConnections {
  const judge = authorities && siteJudge(clock, authorities)
  /** A ticket is used once, as browsers do. */
  const tickets = new RecentMap<string, SessionTicket>(sitesMax)
  return {
    begin: ({ host, port, family = 0, address = host, isFresh, isForWebSocket }) => {
      const site = `${host}:${port}`
      const known = isFresh ? undefined : tickets.peek(site)
      tickets.delete(site)
      const ticket = known !== undefined && known.expiresMs > clock.wallMs() ? known : undefined
      const config = echOf(host, ech)
      // It connects only when it has a handler for errors: making the ClientHello can throw.
      const socket = new Socket().setNoDelay(true)
      const stream = new BrowserSocket(socket, {
        random,
        ticket,
        host,
        ech: config,
        template: isForWebSocket ? webSocketTemplate(template) : template,
        nowMs: () => clock.wallMs(),
        verifyServer: (server) => (isAddress(host) ? undefined : judge?.(server)),
        onTicket: (latest) => {
          tickets.delete(site)
          tickets.take(site, () => latest)
        },
      })
      socket.connect({ host: address, port, family })
      return { stream, opened: when('secureConnect', browserConnection(stream, socket)) }
    },
  }
}

export function asNode({ authorities }: SiteParts): SiteConnections {
  /** Node.js sends no early data. */
  const sessions = new RecentMap<string, Buffer>(sitesMax)
  return {
    begin: ({ host, port, family = 0, address = host, isFresh }) => {
      const site = `${host}:${port}`
      const session = isFresh ? undefined : sessions.peek(site)
      // The types of `connect` leave the family out; Node hands it on to the socket.
      const target = { host: address, port, family }
      const stream = connectTls({
        ...target,
        ALPNProtocols: protocols,
        ...(isAddress(host)
          ? { servername: '' }
          : { servername: host, ca: [...(authorities?.() ?? [])] }),
        rejectUnauthorized: !isAddress(host) && authorities !== undefined,
        ...(session === undefined ? {} : { session }),
      })
      stream.setNoDelay(true).on('session', (latest) => {
        sessions.delete(site)
        sessions.take(site, () => latest)
      })
      return { stream, opened: when('secureConnect', nodeConnection(stream)) }
    },
  }
}

/** For a WebSocket on the same machine, or in a network that is trusted. */
export const withoutTls: SiteConnections = {
  begin: ({ host, port, family = 0, address = host }) => {
    const socket = connectTcp({ host: address, port, family, noDelay: true })
    const connection = { stream: socket, socket, protocol: undefined }
    return { stream: socket, opened: when('connect', connection) }
  },
}

function echOf(host: string, known: readonly string[]): Uint8Array | undefined {
  const entry = known.find((one) => one.toLowerCase().startsWith(`${host.toLowerCase()}=`))
  if (entry === undefined) return undefined
  const config = new Uint8Array(Buffer.from(entry.slice(host.length + 1), 'base64'))
  if (readEchConfigs(config) !== undefined && !isAddress(host)) return config
  const message = `htx.ech cannot be used for ${host}; copy the value "ech" of its HTTPS record in DNS`
  throw new TransportError('TRANSPORT_OPTION', message, { kind: 'usage' })
}

function browserConnection(stream: BrowserSocket, socket: Socket): SiteConnection {
  return {
    stream,
    socket,
    get protocol() {
      return stream.protocol
    },
    exportKey: (label, length) => stream.exportKey(label, length),
  }
}

export function nodeConnection(stream: TLSSocket): SiteConnection {
  const exportKey = (label: string, length: number) =>
    new Uint8Array(stream.exportKeyingMaterial(length, label, Buffer.alloc(0)))
  return { stream, socket: stream, protocol: stream.alpnProtocol || undefined, exportKey }
}

async function when(event: string, connection: SiteConnection): Promise<SiteConnection> {
  const { stream } = connection
  const closed = async () => {
    await once(stream, 'close')
    throw new Error('the connection was closed')
  }
  await Promise.race([once(stream, event), closed()])
  return connection
}
