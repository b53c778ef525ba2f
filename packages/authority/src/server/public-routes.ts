// The plain HTTP interface of an authority: revocation lists, OCSP, issuers, roots and the trust
// bundle. All of them are signed and public. So TLS is not needed, and a verifier that trusts no
// one yet can read them.
//
// A client that already has an answer sends its ETag and gets 304 if nothing has changed. With
// `Prefer: wait=30` (RFC 7240 §4.3), such a request waits until something changes. An outage ends
// all waits at once, so each answer says how widely clients should spread their return.

import { hash } from 'node:crypto'
import { base64urlDecode, utf8Encode } from '@myelin/base'
import { bundlePath, ocspPath, spreadField } from '../authority-urls.ts'
import type { CertificateAuthority } from '../certificate-authority.ts'
import { pemOf } from '../issuing/issuer-table.ts'
import { spreadMsPerWaiter, waitMsMax } from '../limits.ts'
import type { ChangeWatch } from '../register/change-watch.ts'
import type { RouteAnswer, RouteRequest, Routes } from './routes.ts'

interface Resource {
  readonly type: string
  readonly body: Uint8Array
  readonly etag: string
}

export function publicRoutes(authority: CertificateAuthority, watch: ChangeWatch): Routes {
  let version = ''
  /**
   * The resources that were requested since the last change of the register. There are at most two
   * for each issuer, and a few others.
   */
  const resources = new Map<string, Resource>()
  const find = (path: string): Resource | undefined => {
    const current = authority.version
    if (current !== version) resources.clear()
    version = current
    const known = resources.get(path)
    if (known !== undefined) return known
    const found = readResource(authority, path)
    if (found !== undefined) resources.set(path, found)
    return found
  }
  return async (request) => {
    // A change wakes all requests, so they are also counted before this one waits.
    const before = watch.waiting
    const { headers, ...rest } = await answer(request)
    const spreadMs = Math.max(before, watch.waiting) * spreadMsPerWaiter
    return { ...rest, headers: { ...headers, [spreadField]: String(spreadMs) } }
  }

  async function answer(request: RouteRequest): Promise<RouteAnswer> {
    const { method, path } = request
    if (path === ocspPath || path.startsWith(`${ocspPath}/`)) return answerOcsp(authority, request)
    if (method !== 'GET' && method !== 'HEAD') return notAllowed('GET, HEAD')
    const resource = find(path)
    if (resource === undefined) return { status: 404, body: 'unknown path\n' }
    if (!isKnown(request, resource)) return answerWith(resource, method)
    const waitMs = waitMsOf(request)
    const isHeld = await hold(request, waitMs)
    const now = find(path) ?? resource
    if (!isKnown(request, now)) return answerWith(now, method)
    // RFC 7240 §3: this tells the client that it may ask again at once.
    const applied = isHeld ? { 'preference-applied': `wait=${waitMs / 1000}` } : {}
    return { status: 304, headers: { etag: now.etag, ...applied } }
  }

  /**
   * Waits until the resource has changed or the time is over. Returns false if too many requests
   * are waiting.
   */
  async function hold(request: RouteRequest, waitMs: number): Promise<boolean> {
    const { clock } = authority.parts
    const endMs = clock.monotonicMs() + waitMs
    for (let leftMs = waitMs; leftMs > 0; leftMs = endMs - clock.monotonicMs()) {
      const isHeld = await watch.wait(request.address, leftMs, request.signal)
      const resource = find(request.path)
      if (request.signal.aborted || (resource && !isKnown(request, resource))) return true
      // Most changes of the register do not affect the resource, so the wait continues.
      if (!isHeld) return false
    }
    return waitMs > 0
  }
}

function readResource(authority: CertificateAuthority, path: string): Resource | undefined {
  const { issuers, lists, bundles } = authority
  if (path === bundlePath) {
    const bundle = bundles.newest()
    return bundle && resourceOf('application/json', utf8Encode(bundle.text))
  }
  if (path === '/roots.pem') {
    const roots = issuers.all().filter((one) => one.isRoot && one.distrustedMs === undefined)
    const pem = pemOf(roots.map(({ certificate }) => certificate.encoded))
    return resourceOf('application/x-pem-file', utf8Encode(pem))
  }
  const [, folder, label = ''] =
    /^\/(crl|issuers)\/([a-z0-9.-]{1,64})\.(?:crl|cer)$/.exec(path) ?? []
  if (folder === 'crl') {
    const list = lists.newest(label)
    // RFC 2585 §4.
    return list && resourceOf('application/pkix-crl', list.encoded)
  }
  const issuer = folder === 'issuers' ? issuers.byLabel(label) : undefined
  return issuer && resourceOf('application/pkix-cert', issuer.certificate.encoded)
}

function resourceOf(type: string, body: Uint8Array): Resource {
  return { type, body, etag: `"${hash('sha256', body, 'hex').slice(0, 32)}"` }
}

function isKnown({ headers }: RouteRequest, { etag }: Resource): boolean {
  const known = headers['if-none-match']
  return known?.split(',').some((one) => one.trim().replace(/^W\//, '') === etag) === true
}

function answerWith({ type, body, etag }: Resource, method: string): RouteAnswer {
  // Caches may keep this but have to ask each time, because a list from a minute ago may lack an
  // important entry.
  const headers = { 'content-type': type, etag, 'cache-control': 'no-cache' }
  if (method === 'HEAD')
    return { status: 200, headers: { ...headers, 'content-length': String(body.length) } }
  return { status: 200, headers, body }
}

function waitMsOf({ headers }: RouteRequest): number {
  const seconds = /(?:^|[,;\s])wait=(\d{1,4})/.exec(String(headers.prefer ?? ''))?.[1]
  return seconds === undefined ? 0 : Math.min(Number(seconds) * 1000, waitMsMax)
}

/**
 * RFC 6960 appendix A.1: the request is the body of a POST, or base64 at the end of the path of a
 * GET.
 */
async function answerOcsp(
  { ocsp }: CertificateAuthority,
  { method, path, body }: RouteRequest,
): Promise<RouteAnswer> {
  const headers = { 'content-type': 'application/ocsp-response', 'cache-control': 'no-cache' }
  if (method === 'POST') return { status: 200, headers, body: await ocsp.answer(body) }
  if (method !== 'GET') return notAllowed('GET, POST')
  const request = decodePath(path.slice(ocspPath.length + 1))
  return { status: 200, headers, body: await ocsp.answer(request) }
}

/**
 * Returns the request in a path. If it is malformed, returns no bytes, which are not a valid
 * request either.
 */
function decodePath(text: string): Uint8Array {
  const plain = /%(?![0-9a-f]{2})/i.test(text)
    ? ''
    : decodeURIComponent(text.replace(/%(?=[89a-f])/gi, '%25'))
  const url = plain.replaceAll('+', '-').replaceAll('/', '_').replace(/=+$/, '')
  return base64urlDecode(url) ?? new Uint8Array(0)
}

function notAllowed(allow: string): RouteAnswer {
  return { status: 405, headers: { allow }, body: `use ${allow}\n` }
}
