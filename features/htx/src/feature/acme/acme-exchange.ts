// One request to an ACME authority over HTTPS, and its answer as it came.

import { once } from 'node:events'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { acmeAnswerLengthMax, acmeRequestMsMax } from '../limits.ts'

export interface AcmeRequest {
  readonly url: string
  readonly method: 'GET' | 'HEAD' | 'POST'
  readonly body: string | undefined
  readonly signal: AbortSignal
}

export interface AcmeAnswer {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly text: string
}

export type AcmeExchange = (request: AcmeRequest) => Promise<AcmeAnswer>

/** `authorities` are those that sign the certificate of the authority's server, in PEM. */
export function httpsExchange(authorities: readonly string[]): AcmeExchange {
  const exchange: AcmeExchange = async ({ url, method, body, signal }) => {
    const headers = {
      // RFC 8555 §6.1 asks for the client and its library. The name of Myelin would give the site away.
      'user-agent': `acme node/${process.versions.node}`,
      ...(body && { 'content-type': 'application/jose+json' }),
    }
    const asked = request(url, { method, headers, signal, ca: [...authorities], agent: false })
    // Otherwise Node.js hangs up after the status 101 without an event, and ignores the signal.
    asked.on('upgrade', (answer, socket) => {
      socket.destroy()
      asked.emit('error', new Error(`the authority answers with ${answer.statusCode}`))
    })
    asked.on('error', () => {}).end(body)
    const [answer] = (await once(asked, 'response', { signal })) as [IncomingMessage]
    let text = ''
    for await (const chunk of answer.setEncoding('utf8')) {
      text += chunk
      if (text.length > acmeAnswerLengthMax)
        throw new Error('an answer of the authority is too long')
    }
    return { status: answer.statusCode ?? 0, headers: answer.headers, text }
  }
  return async (asked) => {
    const late = AbortSignal.timeout(acmeRequestMsMax)
    try {
      return await exchange({ ...asked, signal: AbortSignal.any([asked.signal, late]) })
    } catch (error) {
      asked.signal.throwIfAborted()
      if (!late.aborted) throw error
      throw new Error(`the authority did not answer within ${acmeRequestMsMax / 1000} s`)
    }
  }
}
