// Agents behind web sites (HTX 1.1): a connection looks like one to the site, whose server is real. Only a
// request with a valid ticket reaches the agent.

import {
  abortedError,
  type ByteStream,
  type DialOptions,
  type Listener,
  type StreamTransport,
  TransportError,
  transportErrorOf,
} from '@myelin/transport'
import { parseSiteAddress, type SiteAddress } from '@myelin/transport/site-address'
import { parseCarrierPolicy } from '../protocol/ticket-carriers.ts'
import type { HelloTemplate } from '../tls/hello/template.ts'
import { browserTemplate } from './client/browser-template.ts'
import type { SiteParts, SiteTarget } from './client/site-connection.ts'
import { SiteDialler } from './client/site-dialler.ts'
import { type HtxStreamParts, htxStream } from './htx-stream.ts'
import { type SiteListenerParts, SiteListeners } from './server/site-listener.ts'
import type { BrowserName } from './settings.ts'

export interface HtxTransportParts extends SiteListenerParts, SiteParts, HtxStreamParts {
  /** The browser that connections to other sites resemble. */
  readonly browser?: BrowserName
  /** Another browser, instead of that one. */
  readonly template?: HelloTemplate | undefined
  /** Where tickets travel, such as `cookie:0.5,query:0.3,body:0.2`. In a cookie by default. */
  readonly carriers?: string
  /** Whether to measure a site before each connection. */
  readonly calibrate?: boolean
  /** Other sites to visit when UDP has failed, as `host` or `host:port`. */
  readonly covers?: readonly string[]
}

export class HtxTransport implements StreamTransport {
  readonly kind = 'stream'
  readonly name = 'htx'
  readonly #parts: HtxTransportParts
  readonly #dialler: SiteDialler
  readonly #listeners: SiteListeners

  constructor(parts: HtxTransportParts) {
    const { carriers = 'cookie', calibrate = false, covers = [], quic } = parts
    const policy = parseCarrierPolicy(carriers)
    if (policy === undefined) {
      const message = `carriers is ${JSON.stringify(carriers)}; write it like cookie:0.5,query:0.3,body:0.2`
      throw new TransportError('TRANSPORT_OPTION', message, { kind: 'usage' })
    }
    const template = parts.template ?? browserTemplate(parts.browser ?? 'chromium')
    this.#parts = parts
    this.#dialler = new SiteDialler({
      ...parts,
      template,
      policy,
      calibrate,
      quic,
      covers: covers.map(targetOf),
    })
    this.#listeners = new SiteListeners(parts)
  }

  handles(address: string): boolean {
    return parseSiteAddress(address) !== undefined
  }

  async dial(address: string, { signal }: DialOptions = {}): Promise<ByteStream> {
    const what = `cannot dial ${address}`
    const { service, ...site } = parsed(address, what)
    if (service === undefined) throw refusal(`${what}: it does not end in the code of the agent`)
    if (signal?.aborted) throw abortedError(what, signal.reason)
    // The connection outlives the signal of its caller.
    const attempt = new AbortController()
    const stop = () => attempt.abort()
    signal?.addEventListener('abort', stop)
    try {
      const passage = await this.#dialler.dial({ ...site, service, what, signal: attempt.signal })
      return htxStream(passage, this.#parts)
    } catch (cause) {
      stop()
      throw signal?.aborted ? abortedError(what, signal.reason) : transportErrorOf(cause, what)
    } finally {
      signal?.removeEventListener('abort', stop)
    }
  }

  async listen(address: string, onStream: (stream: ByteStream) => void): Promise<Listener> {
    return await this.#listeners.listen({
      ...parsed(address, `cannot listen on ${address}`),
      address,
      onAgent: (passage) => onStream(htxStream(passage, this.#parts)),
    })
  }
}

function parsed(address: string, what: string): SiteAddress {
  const found = parseSiteAddress(address)
  if (found === undefined) throw refusal(`${what}: it is no address of a site`)
  return found
}

function targetOf(site: string): SiteTarget {
  const [host = '', port = 443] = site.split(':')
  return { host, port: Number(port) }
}

function refusal(message: string): TransportError {
  return new TransportError('TRANSPORT_ADDRESS', message, { kind: 'usage' })
}
