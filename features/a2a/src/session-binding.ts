// A custom binding of A2A (1.0 §12): operations travel in sessions between agents, so they are
// encrypted from end to end and need neither an open HTTP port nor a token. Each operation is a
// stream of the type `a2a`, with messages of JSON-RPC 2.0, one per line.

import type { AgentInterface } from '@a2a-js/sdk'
import { RequestMalformedError, VersionNotSupportedError } from '@a2a-js/sdk/errors'
import { readLines, utf8Encode } from '@myelin/base'
import type { Agent } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import { failure, runRpc } from './json-rpc.ts'
import { answerBytesMax, requestBytesMax } from './limits.ts'
import { readJson } from './message-checks.ts'
import type { A2aService, Call } from './service.ts'

export const sessionBinding = 'urn:myelin:a2a:session:1'
export const streamType = 'a2a'

type SessionStream = Parameters<Parameters<Agent['handleStream']>[1]>[0]

/** What HTTP has in its headers and its path. */
export interface SessionParameters {
  readonly version: string
  readonly extensions?: readonly string[]
  /** The agent at the other end, if there are several. */
  readonly agent?: string
  readonly lastEvent?: number
}

export function sessionInterface(agent: AgentId, path: string): AgentInterface {
  const url = `myelin:${agent}${path === '' ? '' : `/${encodeURIComponent(path)}`}`
  return { url, protocolBinding: sessionBinding, protocolVersion: '1.0', tenant: '' }
}

/** Answers the operations of peers until disposed. A peer sees its own tasks alone. */
export function answerSessions(
  agent: Pick<Agent, 'handleStream'>,
  services: ReadonlyMap<string, A2aService>,
): Disposable {
  return agent.handleStream(streamType, (stream, from) => answer(stream, from, services))
}

async function answer(
  stream: SessionStream,
  caller: AgentId,
  services: ReadonlyMap<string, A2aService>,
): Promise<void> {
  const gone = new AbortController()
  try {
    const lines = linesOf(stream, requestBytesMax)
    const request: unknown = (await lines.next()).value
    const { version, extensions, agent, lastEvent } = readParameters(request)
    const service = services.get(agent)
    if (service === undefined) throw new SyntaxError('there is no such agent')
    // Nothing more comes, so the end of the stream means that the client has gone.
    void lines.next().then(
      () => {},
      () => gone.abort(new Error('the client has gone')),
    )
    const call: Call = { caller, extensions, lastEvent, signal: gone.signal }
    const outcome = await runRpc(request, service, () => {
      if (/^1\.0(?:\.\d+)?$/.test(version)) return call
      throw new VersionNotSupportedError('this agent speaks the version 1.0')
    })
    if ('response' in outcome) await write(stream, outcome.response)
    else for await (const { json } of outcome.responses) await write(stream, json)
  } catch (error) {
    if (gone.signal.aborted) return
    // All agents of a server have one log.
    services.values().next().value?.noteFailure(error)
    await write(stream, failure(null, error))
  } finally {
    stream.finish()
  }
}

function readParameters(request: unknown) {
  const given = (request as { a2a?: Partial<Record<keyof SessionParameters, unknown>> } | null)?.a2a
  const { version = '', extensions = [], agent = '', lastEvent } = given ?? {}
  const isText = (value: unknown) => typeof value === 'string'
  if (isText(version) && isText(agent) && Array.isArray(extensions) && extensions.every(isText)) {
    const last = Number.isSafeInteger(lastEvent) ? (lastEvent as number) : undefined
    return { version, extensions, agent, lastEvent: last }
  }
  throw new RequestMalformedError('a2a.version, a2a.agent and a2a.extensions must be strings')
}

async function write(stream: SessionStream, json: unknown): Promise<void> {
  if (!stream.write(utf8Encode(`${JSON.stringify(json)}\n`))) await stream.drained()
}

/** Reads JSON documents, one per line. Throws `SyntaxError` and errors of A2A. */
export async function* linesOf(
  stream: AsyncIterable<Uint8Array>,
  bytesMax: number = answerBytesMax,
): AsyncGenerator<unknown> {
  for await (const line of readLines(stream, bytesMax)) yield readJson(line)
}
