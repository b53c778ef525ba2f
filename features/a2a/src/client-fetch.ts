// `fetch` for the A2A SDK, over the HTTP client of Myelin, so that the proxy and the TLS rules apply.

import { Readable } from 'node:stream'
import type { HttpClient } from '@myelin/transport/http'

/** As long as `fetch` of Node.js waits for the head of an answer, in ms. */
const answerMs = 300_000
const statusesWithoutBody = [204, 205, 304]

/** It follows no redirect. */
export function fetchWith(client: HttpClient): typeof fetch {
  return async (input, init) => {
    const request = new Request(input, init)
    const answer = await client.open(request.url, {
      method: request.method,
      headers: Object.fromEntries(request.headers),
      body: request.body === null ? undefined : await request.bytes(),
      timeoutMs: answerMs,
      signal: init?.signal ?? undefined,
    })
    const { statusCode: status = 0, headersDistinct } = answer
    const headers = Object.entries(headersDistinct).flatMap(([name, values = []]) =>
      values.map((value): [string, string] => [name, value]),
    )
    const hasBody = !statusesWithoutBody.includes(status)
    if (!hasBody) answer.resume()
    try {
      return new Response(hasBody ? (Readable.toWeb(answer) as ReadableStream) : null, {
        status,
        headers,
      })
    } catch (error) {
      answer.destroy()
      throw error
    }
  }
}
