// Speaks to one server of etcd over its JSON gateway
// (https://etcd.io/docs/latest/dev-guide/api_grpc_gateway/). Numbers of 64 bits are text in its
// JSON, and bytes are base64.

import type { ClientRequest, IncomingMessage } from 'node:http'
import { type Clock, readLines } from '@myelin/base'
import { readHttpBody } from '@myelin/base/http'
import { HttpClient, type HttpError, type HttpRules } from '@myelin/transport/http'
import { type EtcdFault, errorOfFault, needsLogin, readFault } from './etcd-faults.ts'
import { EtcdTraffic } from './etcd-traffic.ts'
import { busyPatienceMs } from './limits.ts'
import type { StoreAddress } from './store-address.ts'
import { Trouble, tooLarge, troubleOfSocket } from './trouble.ts'

const answerBytesMax = 500 * 1024 * 1024
/** Each change of users or roles makes the tokens stale, and operators make several in a row. */
const loginsMax = 5
/** After this time without data, in ms, TCP checks whether a watch still has its connection. */
const keepAliveMs = 5000

export interface EtcdEntry {
  readonly key: string
  readonly value?: string
  readonly mod_revision: string
}

export interface EtcdAnswer {
  readonly header: { readonly revision: string; readonly raft_term?: string }
  readonly kvs?: readonly EtcdEntry[]
  readonly more?: boolean
  readonly succeeded?: boolean
  readonly responses?: readonly { readonly response_range?: Pick<EtcdAnswer, 'kvs'> }[]
}

export interface EtcdEvents extends Pick<EtcdAnswer, 'header'> {
  readonly created?: boolean
  /** Whether the next answer continues this one. */
  readonly fragment?: boolean
  readonly canceled?: boolean
  readonly cancel_reason?: string
  readonly compact_revision?: string
  readonly events?: readonly { readonly type?: 'DELETE'; readonly kv: EtcdEntry }[]
}

export interface EtcdServerParts {
  readonly place: string
  readonly address: StoreAddress
  readonly clock: Clock
  readonly http?: HttpRules | undefined
}

export interface CallOptions {
  readonly signal: AbortSignal
  /** Called while a long answer is arriving. */
  readonly progress?: () => void
}

interface Login {
  /** Undefined if the server has authentication turned off. */
  readonly token: Promise<string | undefined>
  readonly sinceMs: number
  isDone: boolean
}

/** All methods throw `Trouble` for what another server may do better. */
export class EtcdServer implements Disposable {
  readonly traffic: EtcdTraffic
  readonly #host: string
  readonly #parts: EtcdServerParts
  readonly #client: HttpClient
  #login: Login | undefined
  #hasAnswered = false
  #heardMs = Number.NEGATIVE_INFINITY

  constructor(host: string, parts: EtcdServerParts) {
    const { ca, cert, key } = parts.address
    this.traffic = new EtcdTraffic(parts.clock)
    this.#host = host
    this.#parts = parts
    const tls = { ...(ca && { ca }), ...(cert && { cert }), ...(key && { key }) }
    this.#client = new HttpClient({
      rules: parts.http,
      tls,
      hasCredentials: parts.address.user !== undefined,
      idleMs: Number.POSITIVE_INFINITY,
    })
  }

  async call(path: string, body: object, { signal, progress }: CallOptions): Promise<EtcdAnswer> {
    return await this.#loggedIn(async (token) => {
      const response = await this.#post(path, body, { token, signal })
      const { socket } = response
      const arrived = () => progress?.()
      socket.on('data', arrived)
      const text = await textOf(response).finally(() => socket.off('data', arrived))
      if (response.statusCode !== 200) return { fault: readFault(response.statusCode ?? 0, text) }
      const answer = parse(text) as Partial<EtcdAnswer>
      if (answer.header === undefined) throw new Trouble('unsure', 'the answer is not one of etcd')
      return { answer: answer as EtcdAnswer }
    })
  }

  /** Resolves when the server has made the watch, which lasts until the signal. */
  async watch(question: object, signal: AbortSignal): Promise<AsyncIterator<EtcdEvents>> {
    let isFirst = true
    return await this.#loggedIn(async (token) => {
      const body = { create_request: question }
      const response = await this.#post('/v3/watch', body, { token, signal })
      if (response.statusCode !== 200)
        return { fault: readFault(response.statusCode ?? 0, await textOf(response)) }
      response.socket.setKeepAlive(true, keepAliveMs)
      const answer = eventsOf(response)
      const { value: first } = await answer.next()
      if (first?.created && !first.canceled) return { answer }
      response.destroy()
      const message = first?.cancel_reason ?? 'etcd has ended the watch'
      // etcd 3.4 says this of a watch whose token is over.
      const code = isFirst && /permission denied/.test(message) ? 16 : undefined
      isFirst = false
      return { fault: { status: 200, code, message } }
    })
  }

  [Symbol.dispose](): void {
    this.#client[Symbol.dispose]()
  }

  /** A request with a stale token has had no effect, so it is sent again. */
  async #loggedIn<Answer>(
    send: (token: string | undefined) => Promise<{ answer: Answer } | { fault: EtcdFault }>,
  ): Promise<Answer> {
    const { address, place, clock } = this.#parts
    for (let count = 1; ; count += 1) {
      const login = address.user === undefined ? undefined : this.#logIn()
      const token = await login?.token
      const sentMs = clock.monotonicMs()
      const sent = await send(token).catch((error: unknown) => {
        // A server that has lost its log leaves requests with an older token unanswered.
        const isSilent = clock.monotonicMs() - Math.max(sentMs, this.#heardMs) >= busyPatienceMs
        const isDown = error instanceof Trouble && error.kind === 'down'
        if ((isSilent || isDown) && this.#login === login) this.#login = undefined
        throw error
      })
      this.#heardMs = clock.monotonicMs()
      if ('answer' in sent) return sent.answer
      if (login === undefined || !needsLogin(sent.fault) || count === loginsMax)
        throw errorOfFault(place, sent.fault)
      if (this.#login === login) this.#login = undefined
    }
  }

  /** Calls share a login, since etcd takes long to check a password, unless it seems to be lost. */
  #logIn(): Login {
    const nowMs = this.#parts.clock.monotonicMs()
    if (this.#login?.isDone || (this.#login && nowMs - this.#login.sinceMs < busyPatienceMs))
      return this.#login
    const login: Login = { token: this.#authenticate(), sinceMs: nowMs, isDone: false }
    login.token.then(
      () => {
        login.isDone = true
        this.#login = login
      },
      () => {
        if (this.#login === login) this.#login = undefined
      },
    )
    this.#login = login
    return login
  }

  async #authenticate(): Promise<string | undefined> {
    const { address, place, clock } = this.#parts
    const late = new AbortController()
    const timer = clock.setTimer(4 * busyPatienceMs, () => late.abort())
    try {
      const body = { name: address.user, password: address.password }
      const response = await this.#post('/v3/auth/authenticate', body, { signal: late.signal })
      const text = await textOf(response)
      if (response.statusCode === 200) return String(parse(text).token)
      const fault = readFault(response.statusCode ?? 0, text)
      // So the agents can get their passwords before the operator turns it on.
      // biome-ignore lint/plugin: the text is that of etcd
      if (/authentication is not enabled/.test(fault.message)) return undefined
      throw errorOfFault(place, fault)
    } finally {
      timer.cancel()
    }
  }

  async #post(
    path: string,
    body: object,
    { token, signal }: { readonly token?: string | undefined; readonly signal: AbortSignal },
  ): Promise<IncomingMessage> {
    const isSecure = this.#parts.address.scheme === 'etcds'
    const url = `${isSecure ? 'https' : 'http'}://${this.#host}${path}`
    const headers = {
      'content-type': 'application/json',
      // A server without a leader then refuses at once, and ends its watches.
      'grpc-metadata-hasleader': 'true',
      ...(token !== undefined && { authorization: token }),
    }
    const text = JSON.stringify(body)
    const observe = (request: ClientRequest): void => this.traffic.follow(request, text.length)
    // The signal carries the time limit, which grows while a large request or answer makes progress.
    const bounds = { signal, timeoutMs: Number.POSITIVE_INFINITY }
    try {
      const response = await this.#client.open(url, {
        method: 'POST',
        headers,
        body: text,
        observe,
        ...bounds,
      })
      this.#hasAnswered = true
      return response
    } catch (error) {
      const trouble = troubleOfRequest(error as HttpError)
      if (this.#hasAnswered || trouble.kind !== 'unsure') throw trouble
      const mend = 'check the port, and whether it needs etcd:// or etcds://'
      throw new Trouble('unsure', `${trouble.message} (${mend})`, error)
    }
  }
}

function troubleOfRequest(error: HttpError): Trouble {
  if (error.fault === 'unreached') return new Trouble('down', error.message, error)
  const trouble = troubleOfSocket(error.fault === 'aborted' ? error : (error.cause ?? error))
  return error.proxyReason === undefined ? trouble : new Trouble(trouble.kind, error.message, error)
}

/** Ends with the connection, for whatever reason. A fault comes as the end of the watch. */
async function* eventsOf(response: IncomingMessage): AsyncGenerator<EtcdEvents, undefined> {
  try {
    for await (const bytes of readLines(response, answerBytesMax)) {
      if (bytes.length === 0) continue
      const line = Buffer.from(bytes).toString()
      const { result } = parse(line) as { readonly result?: EtcdEvents }
      const reason = result === undefined ? readFault(200, line).message : ''
      yield result ?? { header: { revision: '0' }, canceled: true, cancel_reason: reason }
    }
  } catch {
    // The next watch tells whether the server is gone.
  }
}

function parse(text: string): Readonly<Record<string, unknown>> {
  try {
    return { ...JSON.parse(text) }
  } catch {
    throw new Trouble('unsure', 'the answer is not one of etcd')
  }
}

async function textOf(response: IncomingMessage): Promise<string> {
  const body = await readHttpBody(response, answerBytesMax).catch((error) => {
    throw new Trouble('unsure', 'the connection was lost', error)
  })
  if (body === undefined) throw tooLarge('the answer of etcd is too long', 'ask for fewer keys')
  return Buffer.from(body).toString('utf8')
}
