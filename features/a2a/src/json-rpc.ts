// Calls in the form of JSON-RPC 2.0 (A2A 1.0 §9), whatever carries them: HTTP, or a session of
// Myelin.

import { A2A_ERROR_CODE, toJsonRpcError } from '@a2a-js/sdk/errors'
import { isError } from '@myelin/base'
import { isRecord } from '@myelin/base/check'
import { type Exchange, readBody, readCall, writeJson, writeStream } from './http-answer.ts'
import { answers, type StreamedAnswer, streams } from './operations.ts'
import type { A2aService, Call } from './service.ts'

type Id = string | number | null

/** One response, or those of a stream. */
export type RpcOutcome =
  | { readonly response: unknown }
  | { readonly responses: AsyncGenerator<StreamedAnswer> }

/**
 * Answers the binding JSONRPC. Errors are answers, too, so this rejects only if the client has
 * gone.
 */
export async function answerJsonRpc(exchange: Exchange): Promise<void> {
  const { request, response, service } = exchange
  const outcome = await readBody(request).then(
    (body) => runRpc(body, service, () => readCall(exchange)),
    (error: unknown) => {
      if (!response.destroyed) service.noteFailure(error)
      return { response: failure(null, error) }
    },
  )
  if ('response' in outcome) writeJson(response, 200, outcome.response)
  else await writeStream(exchange, outcome.responses)
}

/** Runs one call. `callOf` throws an error of A2A for a version that is not served. */
export async function runRpc(
  body: unknown,
  service: A2aService,
  callOf: () => Call,
): Promise<RpcOutcome> {
  if (!isRecord(body) || body.jsonrpc !== '2.0' || !isId(body.id) || !isText(body.method)) {
    const id = isRecord(body) && isId(body.id) ? body.id : null
    const message = 'a request has the members jsonrpc "2.0", id, method and params'
    return { response: failure(id, { code: A2A_ERROR_CODE.INVALID_REQUEST, message }) }
  }
  const { id = null, method, params = {} } = body
  let call: Call | undefined
  try {
    call = callOf()
    if (Object.hasOwn(streams, method)) {
      const items = streams[method as keyof typeof streams](service, params as never, call)
      // The first step decides whether there is a stream at all.
      return { responses: responsesOf(id, await items.next(), items) }
    }
    if (Object.hasOwn(answers, method)) {
      const answer = answers[method as keyof typeof answers]
      return {
        response: { jsonrpc: '2.0', id, result: await answer(service, params as never, call) },
      }
    }
  } catch (error) {
    if (call?.signal.aborted !== true) service.noteFailure(error)
    return { response: failure(id, error) }
  }
  const known = [...Object.keys(answers), ...Object.keys(streams)].join(', ')
  const message = `there is no method ${JSON.stringify(method.slice(0, 80))}; use one of ${known}`
  return { response: failure(id, { code: A2A_ERROR_CODE.METHOD_NOT_FOUND, message }) }
}

async function* responsesOf(
  id: Id,
  first: IteratorResult<StreamedAnswer>,
  items: AsyncGenerator<StreamedAnswer>,
): AsyncGenerator<StreamedAnswer> {
  try {
    for (let next = first; !next.done; next = await items.next()) {
      const { number, json } = next.value
      yield { number, json: { jsonrpc: '2.0', id, result: json } }
    }
  } finally {
    await items.return(undefined)
  }
}

/** `error` is one of JSON-RPC already, or whatever an operation has thrown. */
export function failure(id: Id | undefined, error: unknown) {
  const known = error instanceof SyntaxError ? notJson : error
  const isRpc = isRecord(known) && !isError(known)
  return { jsonrpc: '2.0', id: id ?? null, error: isRpc ? known : toJsonRpcError(known) }
}

const notJson = { code: A2A_ERROR_CODE.PARSE_ERROR, message: 'the body is not JSON' }

const isText = (value: unknown): value is string => typeof value === 'string'

function isId(value: unknown): value is Id | undefined {
  return value === undefined || value === null || isText(value) || Number.isSafeInteger(value)
}
