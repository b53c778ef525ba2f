// Lets programs take part that speak only HTTP:
//
//   POST /to/PEER/TYPE      sends a message, and answers when the peer has handled it
//   POST /ask/PEER/TYPE     sends a request; the answer of the peer is the body
//   POST /publish/TOPIC     publishes
//   GET  /from              the messages of peers, as server-sent events
//   POST /answers/ID        answers a request of a peer
//   GET  /topic/TOPIC       publications of peers, as server-sent events

import { randomUUID } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import {
  base64Encode,
  type Clock,
  checkedVerdict,
  type Logger,
  MyelinError,
  silentLogger,
  utf8Decode,
  withDeadline,
} from '@myelin/base'
import { type HttpHandler, readHttpBody, serveHttp, visitorFault } from '@myelin/base/http'
import { checkOptions, is, type OptionRules } from '@myelin/base/options'
import type { HealthLine } from '@myelin/feature'
import { BridgeState } from './bridge-state.ts'
import { type Arrival, bridgeError, type Crossing } from './crossing.ts'
import { EventReaders } from './event-readers.ts'
import { explain } from './explain.ts'
import { answerMs, bodyBytesMax, httpConnectionsMax, httpRequestMs } from './limits.ts'

export interface HttpBridgeOptions {
  readonly crossing: Crossing
  readonly clock: Clock
  /** 127.0.0.1 by default. */
  readonly host?: string | undefined
  readonly port: number
  readonly names?: readonly string[] | undefined
  /** Whether a request may use the bridge. */
  readonly admits: (request: IncomingMessage) => boolean
  /** Hears of requests that fail. */
  readonly logger?: Logger | undefined
}

export interface HttpBridge extends AsyncDisposable {
  readonly url: string
  /** Its readers, and whether one has lost its stream. */
  health(): readonly HealthLine[]
}

/** Those who wait for answers, by the last part of their address. */
type Answers = Map<string, (payload: Uint8Array) => void>

interface Call {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  /** The parts of the path after the first. */
  readonly rest: readonly string[]
}

/** The status for errors of the agent; other timeouts are 504, and the rest is 502. */
const statuses: Readonly<Record<string, number>> = {
  FABRIC_FORBIDDEN: 403,
  FABRIC_INCAPABLE: 403,
  FABRIC_RATE_LIMITED: 429,
  FABRIC_PEER_UNKNOWN: 404,
  FABRIC_NO_HANDLER: 404,
  FABRIC_TYPE_UNKNOWN: 400,
  BASE_DEADLINE: 504,
  GATEWAY_BRIDGE: 400,
  FABRIC_TOPIC: 400,
  WIRE_PAYLOAD_INVALID: 400,
  WIRE_TYPE_INVALID: 400,
}

const httpBridgeRules: OptionRules<HttpBridgeOptions> = {
  crossing: is.object,
  clock: is.object,
  host: is.text,
  port: is.number,
  names: is.list,
  admits: is.callback,
  logger: is.object,
}

/** Resolves when the bridge answers. Rejects with the error of the system if the port is taken. */
export async function httpBridge(options: HttpBridgeOptions): Promise<HttpBridge> {
  checkOptions('httpBridge', options, httpBridgeRules)
  const {
    crossing,
    clock,
    host = '127.0.0.1',
    port,
    names,
    admits,
    logger = silentLogger,
  } = options
  await using open = new AsyncDisposableStack()
  const state = new BridgeState(clock, logger)
  const readers = open.use(new EventReaders(clock, state))
  const answers: Answers = new Map()
  open.use(crossing.receive((arrival) => tellReaders(arrival, { readers, answers, clock })))
  const routes = routesOf(crossing, readers, answers)
  const answer: HttpHandler = async (request, response, address) => {
    const fault = visitorFault(request, { address, names })
    if (fault !== undefined) fail(response, fault.status, fault.message)
    else if (!checkedVerdict('admits', admits(request)))
      fail(response, 401, 'send "Authorization: Bearer TOKEN"')
    else await serve(request, response, routes)
  }
  const limits = { requestMs: httpRequestMs, connectionsMax: httpConnectionsMax }
  const { url } = open.use(
    await serveHttp({ host, port, ...limits, logger, name: 'bridge' }, answer),
  )
  const all = open.move()
  const health = (): HealthLine[] => {
    const says = `serves ${url}; programs that read events: ${readers.size}`
    return [
      { check: 'http', state: 'ok', says, figures: { readers: readers.size } },
      ...state.health(),
    ]
  }
  return { url, health, [Symbol.asyncDispose]: () => all.disposeAsync() }
}

/** Passes a message of a peer on to all readers. A request waits for the first answer. */
async function tellReaders(
  { payload, isRequest, from, agent, type, signal }: Arrival,
  { readers, answers, clock }: { readers: EventReaders; answers: Answers; clock: Clock },
): Promise<Uint8Array | undefined> {
  const event = { from, agent, type, ...written(payload) }
  if (!isRequest) {
    await readers.tell('from', event)
    return undefined
  }
  const id = randomUUID()
  const { promise, resolve } = Promise.withResolvers<Uint8Array>()
  answers.set(id, resolve)
  try {
    await readers.tell('from', { ...event, answerTo: `/answers/${id}` })
    return await withDeadline(promise, { clock, signal, timeoutMs: answerMs, what: 'the answer' })
  } finally {
    answers.delete(id)
  }
}

async function serve(
  request: IncomingMessage,
  response: ServerResponse,
  routes: ReturnType<typeof routesOf>,
): Promise<void> {
  const [path = ''] = (request.url ?? '').split('?', 1)
  const [, first = '', ...parts] = path.split('/')
  const route = routes[`${request.method} ${first}`]
  try {
    const rest = parts.map(decodeURIComponent)
    if (route === undefined) fail(response, 404, `there is nothing at ${request.method} ${path}`)
    else await route({ request, response, rest })
  } catch (error) {
    const code = error instanceof MyelinError ? error.code : ''
    const status =
      error instanceof URIError ? 400 : (statuses[code] ?? (code.endsWith('_TIMEOUT') ? 504 : 502))
    fail(response, status, explain(error))
  }
}

function routesOf(
  crossing: Crossing,
  readers: EventReaders,
  answers: Answers,
): Readonly<Record<string, (call: Call) => Promise<void>>> {
  return {
    'POST to': async ({ request, response, rest: [to = '', type = ''] }) => {
      await crossing.send(to, type, await readBytes(request))
      response.writeHead(204).end()
    },
    'POST ask': async ({ request, response, rest: [to = '', type = ''] }) => {
      const gone = new AbortController()
      response.once('close', () => gone.abort())
      const answer = await crossing.request(to, type, await readBytes(request), gone.signal)
      response.writeHead(200, { 'content-type': 'application/octet-stream' }).end(answer)
    },
    'POST publish': async ({ request, response, rest }) => {
      await crossing.publish(rest.join('/'), await readBytes(request))
      response.writeHead(204).end()
    },
    'POST answers': async ({ request, response, rest: [id = ''] }) => {
      const payload = await readBytes(request)
      const answer = answers.get(id)
      if (answer === undefined) return fail(response, 404, 'nobody waits for this answer any more')
      answers.delete(id)
      answer(payload)
      response.writeHead(204).end()
    },
    'GET from': async ({ response }) => void readers.add('from', response),
    'GET topic': async ({ response, rest }) => {
      const topic = rest.join('/')
      const key = randomUUID()
      const subscription = crossing.subscribe(topic, (name, payload, { from, agent }) =>
        readers.offer(key, { topic: name, from, agent, ...written(payload) }),
      )
      response.once('close', () => subscription[Symbol.dispose]())
      readers.add(key, response)
    },
  }
}

/** Text as it is, and other bytes in base64. */
function written(payload: Uint8Array) {
  const text = utf8Decode(payload)
  if (text === undefined) return { payload: base64Encode(payload), encoding: 'base64' }
  return { payload: text, encoding: 'text' }
}

async function readBytes(request: IncomingMessage): Promise<Uint8Array> {
  const bytes = await readHttpBody(request, bodyBytesMax)
  if (bytes !== undefined) return bytes
  throw bridgeError(`a message can have at most ${bodyBytesMax} bytes`)
}

function fail(response: ServerResponse, status: number, message: string): void {
  if (response.headersSent) return void response.end()
  response.writeHead(status, { 'content-type': 'application/json' })
  response.end(JSON.stringify({ error: message }))
}
