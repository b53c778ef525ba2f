// Bounded requests to Rekor and time authorities. Any part of a URL may hold an API key, so errors
// show only the host, and never the text of an answer or of a failed request.

import { NodeError } from '@myelin/feature'
import type { HttpError } from '@myelin/transport/http'
import type { AskService } from '../service-client.ts'
import { requestMsMax } from './limits.ts'

export interface ServiceRequest {
  /** Begins the name of each fault. */
  readonly service: 'rekor' | 'timestamp'
  readonly client: AskService
  readonly url: string
  readonly path?: string
  readonly post?: { readonly type: string; readonly body: string | Uint8Array }
  readonly bytesMax: number
  readonly timeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
}

export function anchorError(fault: string, text: string): NodeError {
  return new NodeError('NODE_ANCHOR', `${fault}: ${text}`, { kind: 'recoverable' })
}

/** Returns undefined for status 404. Throws `NODE_ANCHOR`. */
export async function ask(request: ServiceRequest): Promise<Uint8Array | undefined> {
  const { service, client, path, post, bytesMax, signal, timeoutMs = requestMsMax } = request
  const url = URL.parse(request.url)
  if (url === null || !/^https?:$/.test(url.protocol) || url.username || url.password)
    throw anchorError(`${service}_url`, 'write an http or https URL without user and password')
  if (path !== undefined) url.pathname = `${url.pathname.replace(/\/$/, '')}/${path}`
  const sent = post && { method: 'POST', headers: { 'content-type': post.type }, body: post.body }
  const asked = { ...sent, bytesMax, timeoutMs, signal }
  const { status, body } = await client(url, asked).catch((error: HttpError) => {
    signal?.throwIfAborted()
    const { fault, proxyReason = 'check address and network' } = error
    // The page of an error may be larger than the tile that was asked for.
    if (fault === 'oversize') return { status: error.status, body: undefined }
    const name = `${service}_${fault === 'timeout' ? 'timeout' : 'unreachable'}`
    throw anchorError(name, `${url.host} has given no whole answer; ${proxyReason}`)
  })
  if (status === 404) return undefined
  if (status !== 200 && status !== 201) {
    const hint = post ? 'check the address' : 'name the address at which its tiles are served'
    throw anchorError(`${service}_refused`, `${url.host} answered with status ${status}; ${hint}`)
  }
  if (body === undefined)
    throw anchorError(`${service}_oversize`, `${url.host} sent more than ${bytesMax} bytes`)
  return body
}
