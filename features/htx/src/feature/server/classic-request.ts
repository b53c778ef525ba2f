// The first request of HTTP/1.1 in the first bytes of a connection. An agent sends it in one piece, so nothing
// is waited for here: whatever else comes belongs to the site, which answers it as it always would.

import type { Readable } from 'node:stream'
import type { CarrierTexts } from '../../protocol/ticket-carriers.ts'
import { formBytesMax } from '../limits.ts'

export interface ClassicRequest {
  readonly method: string
  readonly url: string
  /** Names are in lower case. */
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
}

export function readClassicRequest(text: string): ClassicRequest | undefined {
  const [head = '', body] = text.split('\r\n\r\n')
  const [first = '', ...lines] = head.split('\r\n')
  const [, method, url] = /^(GET|POST) (\S+) HTTP\/1\.1$/.exec(first) ?? []
  if (method === undefined || url === undefined || body === undefined) return undefined
  const fields = lines.map((line) => {
    const colon = line.indexOf(':')
    return [line.slice(0, colon).toLowerCase(), line.slice(colon + 1).trim()]
  })
  return { method, url, headers: Object.fromEntries(fields), body }
}

/** The start of what has arrived of the body of a POST, which can still be read afterwards. */
export function peekForm(asked: Readable & { readonly method?: string | undefined }): string {
  const form = asked.method === 'POST' ? (asked.read() as Buffer | null) : null
  if (form !== null) asked.unshift(form)
  return form?.toString('latin1', 0, formBytesMax) ?? ''
}

/** The places of a request where a ticket may be. */
export function textsOf(url: string, cookie: string | undefined, body: string): CarrierTexts {
  const mark = url.indexOf('?')
  return { cookie: cookie ?? '', query: mark < 0 ? '' : url.slice(mark + 1), body }
}
