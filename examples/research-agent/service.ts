// Takes orders over HTTP: node --import ./tracing.ts service.ts
// Put it behind a proxy that authenticates callers and limits the size of their requests.

import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import { json } from 'node:stream/consumers'
import { attachAgent } from 'myelin'
import { z } from 'zod'
import { Order, research } from './contracts.ts'

type Reply = readonly [status: number, body: object]

const { HOST: host = '127.0.0.1', PORT: port = '8080' } = process.env
const statusOfCode: Readonly<Record<string, number>> = {
  JOB_INPUT: 400,
  JOB_UNKNOWN: 404,
  JOB_CONFLICT: 409,
  JOB_UNREACHABLE: 503,
}

// After a reboot, this program may start before the agent does.
await using agent = await attachAgent({ waitMs: Infinity })

// At the end, the server finishes its open requests before the program detaches.
await using server = createServer(async (request, response) => {
  const [status, body] = await route(request).catch(explain)
  // A busy caller would otherwise keep its connection, and with it the old release.
  if (!server.listening) response.setHeader('connection', 'close')
  response.writeHead(status, { 'content-type': 'application/json' })
  response.end(`${JSON.stringify(body)}\n`)
})
// On Linux, two releases share the port during a deploy.
server.listen({ host, port: Number(port), reusePort: process.platform === 'linux' })
await once(server, 'listening')
console.log(`listening on ${host}:${port}`)

await Promise.race([once(process, 'SIGTERM'), once(process, 'SIGINT')])

async function route(request: IncomingMessage): Promise<Reply> {
  const id = request.url?.match(/^\/orders\/([0-9a-f]{32})$/)?.[1]
  if (request.method === 'GET' && id !== undefined) return await show(id)
  if (request.method === 'POST' && request.url === '/orders') return await submit(request)
  return [404, { error: 'use POST /orders or GET /orders/ID' }]
}

async function submit(request: IncomingMessage): Promise<Reply> {
  const { data: order, error } = Order.safeParse(await json(request).catch(() => undefined))
  if (error) return [400, { error: z.prettifyError(error) }]
  const job = await agent.jobs.submit(research, order, {
    // A caller that repeats its request gets the same job.
    idempotencyKey: `order-${order.number}`,
    labels: { customer: order.customer },
  })
  return [202, { id: job.id }]
}

async function show(id: string): Promise<Reply> {
  const job = await agent.jobs.get(id)
  const { state } = await job.status()
  return [200, { state, report: state === 'done' ? await job.result() : undefined }]
}

function explain(error: Error & { code?: string }): Reply {
  const status = statusOfCode[error.code ?? '']
  if (status !== undefined) return [status, { error: error.code }]
  console.error(error)
  return [500, { error: 'internal error' }]
}
