// The web site in front of a hidden agent: files of a folder, or another server. Those who have no ticket
// see nothing else.

import {
  createServer,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type RequestOptions,
  request,
  type ServerResponse,
} from 'node:http'
import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2'
import { connect, type Socket } from 'node:net'
import { urlToHttpOptions } from 'node:url'
import { contained } from '../contained.ts'
import { requestBytesMax, visitMsMax } from '../limits.ts'
import { type ClassicRequest, peekForm, readClassicRequest } from './classic-request.ts'
import { answerStatus, serveFolder, type Within } from './site-folder.ts'

/**
 * Looks at the first request of a connection, before the site answers it. `text` has all places of a ticket. If it
 * returns a function, the site lets go of the connection and calls that.
 */
export type FirstLook = (
  text: string,
  read: () => ClassicRequest | undefined,
) => (() => void) | undefined

export interface WebSite extends Disposable {
  /** Takes over a connection of HTTP/1.1. */
  take(socket: Socket, look?: FirstLook): void
  /** Answers a request of HTTP/2. */
  answer(asked: Http2ServerRequest, answer: Http2ServerResponse): void
}

/** They belong to one connection of HTTP/1.1, and HTTP/2 forbids them (RFC 9113 §8.2.2). */
const hops: ReadonlySet<string> = new Set([
  ...['connection', 'keep-alive', 'proxy-connection', 'transfer-encoding', 'upgrade'],
])

/**
 * `place` is a folder, or the http address of another server. Connections end after `idleMsMax` of silence.
 * `failed` gets what a visit has made the site throw.
 */
export function webSite(
  place: string | undefined,
  idleMsMax = visitMsMax,
  failed: (cause: unknown) => void = () => {},
): WebSite {
  const within: Within = (visit, handler) =>
    contained(handler, (cause) => {
      visit.destroy()
      failed(cause)
    })
  if (place?.startsWith('http://'))
    return otherServer(urlToHttpOptions(new URL(place)), idleMsMax, within)
  const respond = (asked: IncomingMessage, answer: ServerResponse) =>
    place === undefined ? answerStatus(answer, 404) : serveFolder(place, asked, answer, within)
  const looks = new WeakMap<Socket, FirstLook>()
  const server = createServer((asked, answer) => {
    const look = looks.get(asked.socket)
    looks.delete(asked.socket)
    const decide = within(asked.socket, () => {
      if (look === undefined || !isClaimed(asked, look, within)) respond(asked, answer)
    })
    // The body that has come with the headers is parsed right after this call.
    if (asked.method === 'POST') process.nextTick(decide)
    else decide()
  })
  // A visitor who does not read would otherwise keep a file open for ever.
  server.timeout = idleMsMax
  // Only a server that listens ends the connections of visitors who never finish a request.
  server.emit('listening')
  return {
    take: (socket, look) => {
      if (look !== undefined) looks.set(socket, look)
      server.emit('connection', socket)
    },
    // The interfaces for HTTP/2 imitate those for HTTP/1.1.
    answer: (asked, answer) =>
      respond(asked as unknown as IncomingMessage, answer as unknown as ServerResponse),
    [Symbol.dispose]: () => void server.close(),
  }
}

function isClaimed(asked: IncomingMessage, look: FirstLook, within: Within): boolean {
  const { method = '', url = '', socket } = asked
  const headers = asked.headers as ClassicRequest['headers']
  const body = peekForm(asked)
  const isUsual = asked.httpVersion === '1.1' && (method === 'GET' || method === 'POST')
  const read = () => (isUsual ? { method, url, headers, body } : undefined)
  const claim = look(`${url} ${headers.cookie} ${body}`, read)
  if (claim === undefined) return false
  // The parser is still at work now.
  process.nextTick(() => {
    // It reads past the stream, until that gets another reader. The socket must not be paused before.
    socket.on('data', () => {}).removeAllListeners('data')
    socket.setTimeout(0)
    if (!socket.destroyed) within(socket, claim)()
  })
  return true
}

/** HTTP/1.1 passes as it is in both directions, so that even the answers to nonsense are those of the server. */
function otherServer(server: RequestOptions, idleMsMax: number, within: Within): WebSite {
  const target = { host: server.hostname ?? '', port: Number(server.port ?? 80), noDelay: true }
  return {
    take: (socket, look) => relay(socket.setTimeout(idleMsMax), connect(target), look, within),
    answer: (asked, answer) => passOn(server, asked, answer, within),
    [Symbol.dispose]: () => {},
  }
}

/** The server has its connection at once, so its patience with a silent visitor is the same as without an agent. */
function relay(socket: Socket, onward: Socket, look: FirstLook | undefined, within: Within): void {
  let state: 'silent' | 'visitor' | 'agent' = 'silent'
  const begin = within(socket, (chunk?: Buffer) => {
    socket.off('data', begin).off('end', begin)
    const text = chunk?.toString('latin1', 0, requestBytesMax) ?? ''
    const claim = look?.(text, () => readClassicRequest(text))
    state = claim === undefined ? 'visitor' : 'agent'
    if (claim !== undefined) {
      onward.unpipe(socket).destroy()
      socket.setTimeout(0)
      claim()
    } else if (onward.destroyed) socket.destroySoon()
    else {
      if (chunk !== undefined) onward.write(chunk)
      socket.pipe(onward)
    }
  })
  socket.on('data', begin).on('end', begin)
  socket.on('timeout', () => socket.destroy()).on('close', () => onward.destroy())
  onward.on('error', () => {})
  onward.on('close', (isFailed) => {
    // An agent gets through also while the server is down.
    if (state === 'visitor' || (state === 'silent' && !isFailed)) socket.destroySoon()
  })
  onward.pipe(socket)
}

function passOn(
  server: RequestOptions,
  asked: Http2ServerRequest,
  answer: Http2ServerResponse,
  within: Within,
): void {
  const fail = within(answer.stream, () => {
    if (!answer.headersSent) answer.writeHead(502)
    answer.end()
  })
  const passBack = (reply: IncomingMessage) => {
    const passed = Object.entries(reply.headers).filter(([name]) => !hops.has(name))
    answer.writeHead(reply.statusCode ?? 502, Object.fromEntries(passed))
    reply.on('error', () => answer.stream.destroy()).pipe(answer)
  }
  // Each version of HTTP allows paths, headers and statuses that Node.js refuses in the other.
  const orFail = (work: () => void) => {
    try {
      work()
    } catch {
      for (const name of answer.getHeaderNames()) answer.removeHeader(name)
      fail()
    }
  }
  orFail(() => {
    const options = {
      ...server,
      path: asked.url,
      method: asked.method,
      headers: classicHeaders(asked),
    }
    const onward = request(
      options,
      within(answer.stream, (reply: IncomingMessage) => orFail(() => passBack(reply))),
    )
    answer.on('close', () => onward.destroy())
    asked.pipe(onward.on('error', fail))
  })
}

/** What HTTP/2 writes in another way than HTTP/1.1 (RFC 9113 §8.3.1). */
function classicHeaders({ headers }: Http2ServerRequest): IncomingHttpHeaders {
  const { ':authority': host } = headers
  const named = Object.entries(headers).filter(([name]) => !name.startsWith(':'))
  return { ...(host !== undefined && { host }), ...Object.fromEntries(named) }
}
