// A replicated key-value store over HTTP. Each agent of a cluster serves it, and all of them give the same answers:
//
//   PUT /rate       stores the body; with `If-Match: "7"`, only if the value still has revision 7
//   GET /rate       returns the value, and its revision as `ETag`
//   DELETE /rate    deletes it

import { createServer, type IncomingMessage, type Server } from 'node:http'
import { buffer } from 'node:stream/consumers'
import type { NodeAgent } from 'myelin'

interface Answer {
  readonly status: number
  readonly revision?: number
  readonly value?: Uint8Array
}

export function keyValueServer(cluster: NodeAgent['cluster']): Server {
  return createServer((request, response) => {
    const key = decodeURIComponent(request.url?.slice(1) ?? '')
    answer(cluster, key, request)
      .catch((): Answer => ({ status: 503 }))
      .then(({ status, revision, value }) => {
        if (revision !== undefined) response.setHeader('etag', `"${revision}"`)
        response.writeHead(status).end(value)
      })
  })
}

async function answer(
  cluster: NodeAgent['cluster'],
  key: string,
  request: IncomingMessage,
): Promise<Answer> {
  if (request.method === 'GET') {
    const found = await cluster.get(key)
    return found === undefined ? { status: 404 } : { status: 200, ...found }
  }
  const match = /^"(\d+)"$/.exec(request.headers['if-match'] ?? '')
  const options = match === null ? {} : { if: Number(match[1]) }
  const { isDone, revision } =
    request.method === 'DELETE'
      ? await cluster.delete(key, options)
      : await cluster.put(key, await buffer(request), options)
  return { status: isDone ? 204 : 412, revision }
}
