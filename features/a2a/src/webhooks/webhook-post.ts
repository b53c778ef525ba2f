// Posts to a webhook at an address that has been checked. Redirects are not followed, because they
// could lead inside.

import type { RequestOptions } from 'node:http'
import { request as requestSecurely } from 'node:https'
import { isIP } from 'node:net'
import { nodeHttp } from '@myelin/base/system'
import { hookMs } from '../limits.ts'
import type { HookTarget } from './webhook-address.ts'

/** Rejects if the webhook does not take the notification. */
export type PostHook = (
  target: HookTarget,
  notification: { readonly headers: Readonly<Record<string, string>>; readonly body: string },
  signal: AbortSignal,
) => Promise<void>

export const postHook: PostHook = async ({ url, addresses }, { headers, body }, signal) => {
  const found = addresses.map((address) => ({ address, family: isIP(address) }))
  const [first] = found
  if (first === undefined) throw new Error('its host has no address at the moment')
  const request = url.protocol === 'https:' ? requestSecurely : nodeHttp().request
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const lookup: RequestOptions['lookup'] = (_host, { all }, done) =>
    all ? done(null, found) : done(null, first.address, first.family)
  const options = {
    method: 'POST',
    headers: { ...headers, 'content-length': Buffer.byteLength(body) },
    lookup,
    agent: false,
    signal: AbortSignal.any([signal, AbortSignal.timeout(hookMs)]),
  } as const
  const sent = request(url, options, (response) => {
    const { statusCode = 0 } = response
    response.resume()
    if (statusCode >= 200 && statusCode < 300) resolve()
    else reject(new Error(`the webhook answered with the status ${statusCode}`))
  })
  sent.on('error', reject)
  sent.end(body)
  await promise
}
