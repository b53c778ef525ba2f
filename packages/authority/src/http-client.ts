// Sends requests to an authority, with limits for time and size. Over TLS it only connects to
// servers that the caller trusts.

import { request as httpsRequest, type RequestOptions } from 'node:https'
import type { TLSSocket } from 'node:tls'
import { parseBoundedJson, utf8Decode } from '@myelin/base'
import { fipsTlsOptions } from '@myelin/base/fips-tls'
import { readHttpBody } from '@myelin/base/http'
import { nodeHttp } from '@myelin/base/system'
import { AuthorityError } from './errors.ts'
import { answerBytesMax, requestMsMax } from './limits.ts'

export interface HttpAnswer {
  readonly status: number
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
  readonly body: Uint8Array
}

export interface HttpRequestOptions {
  readonly method?: 'GET' | 'POST'
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | Uint8Array
  readonly timeoutMs?: number
  readonly bytesMax?: number
  readonly signal?: AbortSignal | undefined
  /** For HTTPS: `ca`, and `key` and `cert` of the client. */
  readonly tls?: Pick<RequestOptions, 'ca' | 'key' | 'cert' | 'rejectUnauthorized'>
  /** Decides about the server instead of Node.js. Nothing is sent before it has said yes. */
  readonly isTrusted?: (socket: TLSSocket) => Promise<boolean>
}

/** Throws `AUTHORITY_REMOTE` if there is no answer. Redirects are returned like other answers. */
export function askHttp(url: string, options: HttpRequestOptions = {}): Promise<HttpAnswer> {
  const { method = 'GET', headers = {}, body, tls = {}, timeoutMs = requestMsMax, signal } = options
  const send = url.startsWith('https:') ? httpsRequest : nodeHttp().request
  const end = AbortSignal.timeout(timeoutMs)
  const ends = signal === undefined ? end : AbortSignal.any([end, signal])
  return new Promise((resolve, reject) => {
    const fail = (cause: Error) => {
      const reason = end.aborted ? `there was no answer within ${timeoutMs} ms` : cause.message
      const message = `${new URL(url).host} does not answer (${reason}); check address and network`
      reject(new AuthorityError('AUTHORITY_REMOTE', message, { kind: 'recoverable', cause }))
    }
    // Each request has its own connection, because an open one may still use a certificate that was
    // replaced.
    const how = { method, headers, ...fipsTlsOptions(), ...tls, agent: false, signal: ends }
    const request = send(url, how, (answer) => {
      const { statusCode: status = 0, headers: received } = answer
      readHttpBody(answer, options.bytesMax ?? answerBytesMax).then((read) => {
        if (read === undefined) fail(new Error('the answer is too large'))
        else resolve({ status, headers: received, body: read })
      }, fail)
    })
    request.on('error', fail)
    const { isTrusted } = options
    if (isTrusted === undefined) request.end(body)
    else
      request.once('socket', (socket) =>
        socket.once('secureConnect', () => void judge(socket as TLSSocket)),
      )
    const judge = async (socket: TLSSocket) => {
      if (await isTrusted?.(socket).catch(() => false)) request.end(body)
      else
        request.destroy(
          new Error(
            `its certificate is not trusted: ${socket.authorizationError ?? 'no trusted issuer has signed it'}`,
          ),
        )
    }
  })
}

/** Returns the JSON object in an answer; an empty one if it is malformed. */
export function fieldsOf({ body }: Pick<HttpAnswer, 'body'>): Readonly<Record<string, unknown>> {
  const parsed = parseBoundedJson(utf8Decode(body) ?? '')
  return parsed.ok && typeof parsed.value === 'object' ? { ...parsed.value } : {}
}
