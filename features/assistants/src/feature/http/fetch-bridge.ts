// Connects handlers that have the form of `fetch` with Node's HTTP server.

import type { IncomingMessage, ServerResponse } from 'node:http'

/** The request as `fetch` handlers take it, with a body that has been read. */
export function requestOf(request: IncomingMessage, body: Buffer, signal: AbortSignal): Request {
  const { method = 'GET', headers, url = '/' } = request
  const fields = Object.entries(headers).flatMap(([name, value = []]) =>
    [value].flat().map((one): [string, string] => [name, one]),
  )
  const content = method === 'GET' || method === 'HEAD' ? {} : { body }
  return new Request(`http://${headers.host ?? 'localhost'}${url}`, {
    method,
    headers: fields,
    signal,
    ...content,
  })
}

/** Sends the answer of a `fetch` handler as fast as the client reads it. */
export async function send(answer: Response, response: ServerResponse): Promise<void> {
  response.writeHead(answer.status, Object.fromEntries(answer.headers))
  for await (const chunk of answer.body ?? []) {
    if (response.destroyed) break
    if (!response.write(chunk)) await drained(response)
  }
  response.end()
}

function drained(response: ServerResponse): Promise<void> {
  return new Promise((resolve) => {
    const go = () => {
      response.off('drain', go).off('close', go)
      resolve()
    }
    response.once('drain', go).once('close', go)
  })
}
