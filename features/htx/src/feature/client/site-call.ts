// One connection to a site, and its first request: that of a browser which opens the first page. With a
// ticket that the agent behind the site accepts, request and answer do not end, and carry what follows.

import { once } from 'node:events'
import type { Random } from '@myelin/base'
import type { SiteProfile } from '../../protocol/calibration.ts'
import type { CarrierTexts } from '../../protocol/ticket-carriers.ts'
import type { ChromeVersion } from '../../tls/hello/template.ts'
import {
  chromiumHeaders,
  chromiumPageRequest,
  type PageRequest,
} from '../../tls/templates/chromium-request.ts'
import { type Carrier, duplexCarrier, webSocketCarrier, webSocketOptions } from '../carriers.ts'
import { BrowserSocket } from './browser-socket.ts'
import { classicAnswer } from './greeting.ts'
import { Http2Request } from './http2-request.ts'
import type { SiteConnection, SiteTarget } from './site-connection.ts'

export interface SiteCallParts {
  readonly target: SiteTarget
  readonly version: ChromeVersion
  readonly random: Random
}

/** What a browser says of itself when it opens a WebSocket, too. */
const commonHeaders = ['user-agent', 'accept-encoding', 'accept-language', 'cookie']

export class SiteCall {
  readonly connection: SiteConnection
  readonly #page: PageRequest
  readonly #modern: Http2Request | undefined

  constructor(connection: SiteConnection, { target, version, random }: SiteCallParts) {
    const { stream, protocol } = connection
    this.connection = connection
    this.#page = { version, host: siteName(target) }
    const isModern = protocol === 'h2' && stream instanceof BrowserSocket
    this.#modern = isModern ? new Http2Request(stream, random) : undefined
  }

  async profile(): Promise<SiteProfile> {
    return { protocol: this.connection.protocol, settings: (await this.#modern?.settings) ?? [] }
  }

  /** Asks for the first page without a ticket, and drops it. */
  visit(): void {
    this.#modern?.incoming.attach({ data: () => {}, closed: () => {} })
    if (this.#modern !== undefined) this.#modern.ask(this.#page, { isVisit: true })
    else this.connection.stream.resume().write(chromiumPageRequest(this.#page))
  }

  /** Resolves to the body of the answer, or to undefined if that is a page. */
  async ask(texts: CarrierTexts): Promise<Carrier | undefined> {
    const request = this.#requestWith(texts)
    if (this.#modern !== undefined) {
      this.#modern.ask(request)
      return this.#modern
    }
    const carrier = duplexCarrier(this.connection.stream)
    this.connection.stream.write(chromiumPageRequest(request))
    return (await carrier.incoming.expect(classicAnswer)) ? carrier : undefined
  }

  /** Resolves to undefined if the site opens no WebSocket. */
  async askForWebSocket(texts: CarrierTexts): Promise<Carrier | undefined> {
    // This is loaded with the first WebSocket, because most agents need none.
    const { WebSocket } = await import('ws')
    const { host, path, ...request } = this.#requestWith(texts)
    const named = chromiumHeaders({ host, ...request }).filter(([name]) =>
      commonHeaders.includes(name),
    )
    const socket = new WebSocket(`ws://${host}${path}`, {
      ...webSocketOptions,
      origin: `https://${host}`,
      headers: { host, ...Object.fromEntries(named) },
      createConnection: () => this.connection.stream,
    })
    const carrier = webSocketCarrier(socket)
    return await once(socket, 'open').then(
      () => carrier,
      () => undefined,
    )
  }

  #requestWith({ cookie, query, body }: CarrierTexts): PageRequest {
    return { ...this.#page, cookie, form: body, path: query === '' ? '/' : `/?${query}` }
  }
}

/** As browsers write it: with the port, unless it is the usual one. */
function siteName({ host, port }: SiteTarget): string {
  const name = host.includes(':') ? `[${host}]` : host
  return port === 443 ? name : `${name}:${port}`
}
