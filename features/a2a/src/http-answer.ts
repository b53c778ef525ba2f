// Reads requests and writes answers for both HTTP bindings.

import type { IncomingMessage, ServerResponse } from 'node:http'
import { Extensions } from '@a2a-js/sdk'
import {
  ContentTypeNotSupportedError,
  RequestMalformedError,
  restStatusFor,
  toRestErrorBody,
  VersionNotSupportedError,
} from '@a2a-js/sdk/errors'
import type { Clock } from '@myelin/base'
import { readHttpBody } from '@myelin/base/http'
import { requestBytesMax, streamBeatMs } from './limits.ts'
import { readJson } from './message-checks.ts'
import type { StreamedAnswer } from './operations.ts'
import type { A2aService, Call } from './service.ts'

export const jsonType = 'application/json'
export const a2aType = 'application/a2a+json'

export interface Exchange {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  readonly url: URL
  readonly service: A2aService
  readonly caller: string
  readonly clock: Clock
}

/** What the headers say. Throws an error of A2A for a version that is not served (§3.6). */
export function readCall({ request, response, url, service, caller }: Exchange): Call {
  const written = headerOf(request, 'a2a-version') || url.searchParams.get('A2A-Version') || '0.3'
  // Patch numbers do not count.
  const version = /^(\d+\.\d+)(?:\.\d+)?$/.exec(written.trim())?.[1]
  if (version !== '1.0') {
    const shown = JSON.stringify(written.slice(0, 20))
    const message = `the A2A version ${shown} is not supported; send the header A2A-Version: 1.0`
    throw new VersionNotSupportedError(message)
  }
  const extensions = Extensions.parseServiceParameter(headerOf(request, 'a2a-extensions'))
  const known = service.card.capabilities?.extensions.map(({ uri }) => uri) ?? []
  const active = extensions.filter((uri) => known.includes(uri))
  if (active.length > 0) response.setHeader('A2A-Extensions', active.join(', '))
  const gone = new AbortController()
  response.once('close', () => gone.abort(new Error('the client has gone')))
  const last = Number(headerOf(request, 'last-event-id') || Number.NaN)
  const lastEvent = Number.isSafeInteger(last) && last > 0 ? last : undefined
  return { caller, extensions, lastEvent, signal: gone.signal }
}

export function headerOf(request: IncomingMessage, name: string): string {
  const value = request.headers[name]
  return Array.isArray(value) ? value.join(', ') : (value ?? '')
}

/** Returns an error of A2A if the body of a request is not declared as JSON. */
export function typeFault(request: IncomingMessage): ContentTypeNotSupportedError | undefined {
  const [type = ''] = headerOf(request, 'content-type').split(';', 1)
  if (['', jsonType, a2aType].includes(type.trim().toLowerCase())) return undefined
  return new ContentTypeNotSupportedError(`send ${jsonType} or ${a2aType}, not ${type.trim()}`)
}

/** Reads the body as JSON. Throws `SyntaxError` for a text that is none, and errors of A2A. */
export async function readBody(request: IncomingMessage): Promise<unknown> {
  const fault = typeFault(request)
  if (fault !== undefined) throw fault
  const body = await readHttpBody(request, requestBytesMax)
  if (body === undefined)
    throw new RequestMalformedError(`a request can have at most ${requestBytesMax} bytes`)
  return body.length === 0 ? undefined : readJson(body)
}

export function writeJson(
  response: ServerResponse,
  status: number,
  json: unknown,
  type: string = jsonType,
): void {
  if (response.headersSent || response.destroyed) return
  const body = JSON.stringify(json)
  const length = Buffer.byteLength(body)
  response.writeHead(status, { 'content-type': type, 'content-length': length }).end(body)
}

/** Writes an error in the form of AIP-193 (§11.6). */
export function writeError(
  response: ServerResponse,
  error: unknown,
  { type, status }: { readonly type?: string; readonly status?: number } = {},
): void {
  const known =
    error instanceof SyntaxError ? new RequestMalformedError('the body is not JSON') : error
  const code = status ?? restStatusFor(known)
  writeJson(response, code, toRestErrorBody(known, code), type)
}

/** Writes server-sent events as fast as the client reads them. Comments keep the stream open. */
export async function writeStream(
  { response, clock }: Exchange,
  answers: AsyncIterator<StreamedAnswer>,
): Promise<void> {
  // The first step decides whether there is a stream at all.
  const first = await answers.next()
  response.writeHead(200, {
    'content-type': 'text/event-stream',
    'cache-control': 'no-cache, no-transform',
    'x-accel-buffering': 'no',
  })
  let timer = clock.setTimer(streamBeatMs, beat)
  function beat() {
    response.write(':\n\n')
    timer = clock.setTimer(streamBeatMs, beat)
  }
  try {
    for (let next = first; !next.done; next = await answers.next()) {
      const { number, json } = next.value
      const id = number === undefined ? '' : `id: ${number}\n`
      if (!response.write(`${id}data: ${JSON.stringify(json)}\n\n`)) await drained(response)
    }
  } finally {
    timer.cancel()
    await answers.return?.()
    response.end()
  }
}

function drained(response: ServerResponse): Promise<void> {
  if (response.destroyed) return Promise.resolve()
  return new Promise((resolve) => {
    const done = () => {
      response.off('drain', done)
      response.off('close', done)
      resolve()
    }
    response.once('drain', done)
    response.once('close', done)
  })
}
