// Decides which requests the local server may answer. Every web page can send requests to an
// address of this machine, and some can make a browser believe that the answers are their own. Such
// requests name another host or another origin (Fetch Standard §3.1, Fetch Metadata §2.3).

import { isHttpHostOurs } from '@myelin/base'

/** The fields of a request that a web page cannot choose. */
export interface RequestSource {
  readonly host?: string | undefined
  readonly origin?: string | undefined
  readonly 'sec-fetch-site'?: string | string[] | undefined
  readonly 'sec-fetch-dest'?: string | string[] | undefined
}

/** `host` is a request for another server, and `origin` one that another page has sent. */
export type RequestFault = 'host' | 'origin'

/** Returns undefined if the request may be answered by the server that listens on `address`. */
export function faultOfRequest(
  method: string | undefined,
  source: RequestSource,
  address: string,
): RequestFault | undefined {
  const { host, origin } = source
  if (!isHttpHostOurs(host, { address })) return 'host'
  if (origin !== undefined && origin !== `http://${host}`) return 'origin'
  const site = source['sec-fetch-site'] ?? 'same-origin'
  if (site === 'same-origin' || site === 'none') return undefined
  // A link on another page, such as a terminal in a browser, may lead here.
  const isLink = method === 'GET' && source['sec-fetch-dest'] === 'document'
  return isLink ? undefined : 'origin'
}
