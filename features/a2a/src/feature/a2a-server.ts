// The server of `myelin a2a serve`, beside the running agent. It reaches the agent through its
// door.

import { readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { resolve } from 'node:path'
import { readAddress } from '@myelin/assistants'
import { type AssistantMethods, connectHost } from '@myelin/assistants/client'
import { systemClock as clock } from '@myelin/base/system'
import type { Output } from '@myelin/command'
import { CliError, usageError } from '@myelin/command'
import { publishToken } from '@myelin/command/owner-token'
import { LetterWorkers } from '../letter-worker.ts'
import { serveA2a } from '../server.ts'
import type { A2aHost } from './a2a-command.ts'
import { a2aHome } from './a2a-home.ts'
import { AgentQueues, type QueueMethods } from './agent-queues.ts'
import { callerOf, callerTokens } from './caller-tokens.ts'
import { ClientAssistants } from './client-assistants.ts'
import { offeredAgents } from './offered-agents.ts'
import type { PeerMethods } from './peer-worker.ts'

export interface A2aServerRequest {
  readonly host: string | undefined
  readonly port: number
  readonly url: string | undefined
  readonly assistants: readonly string[]
  readonly peer: readonly string[]
  readonly queue: readonly string[]
  readonly description: readonly string[]
  readonly history: boolean
  readonly type: string | undefined
  readonly cert: string | undefined
  readonly key: string | undefined
  readonly 'client-ca': string | undefined
  readonly 'allow-webhook': readonly string[]
  readonly home: string | undefined
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly output: Output
}

export interface A2aServer extends AsyncDisposable {
  readonly url: string
  /** The addresses of the agent cards. */
  readonly cards: readonly string[]
  /** Has the token of the client `local` while the server runs. */
  readonly tokenFile: string
}

export async function openA2aServer(
  program: A2aHost,
  request: A2aServerRequest,
): Promise<A2aServer> {
  const { host = '127.0.0.1', port, url, assistants, peer: peers, type = 'data', output } = request
  for (const name of assistants) readAddress(name)
  const isLocal = host === '::1' || /^127(?:\.\d+){3}$/.test(host)
  const tls = readTls(request)
  const home = a2aHome(program, request)
  const tokens = callerTokens(home)
  if (!isLocal) requireTls(request)
  const logger = await program.warningLogger(output)
  await using open = new AsyncDisposableStack()
  const connect = () => connectHost<AssistantMethods>(program, request)
  // Starts the agent if necessary, or says at once why there is none.
  await (await connect())[Symbol.asyncDispose]()
  const clients = open.use(new ClientAssistants(connect))
  const workers = open.use(
    new LetterWorkers({ desk: (name) => clients.assistant(name), clock, logger }),
  )
  const { queue: queues } = request
  const openCalls = async () => {
    await (await connect())[Symbol.asyncDispose]()
    return await program.openDaemon<QueueMethods & PeerMethods>({ home, config: [], set: [] })
  }
  const jobs = open.use(new AgentQueues(openCalls))
  for (const queue of queues) await jobs.check(queue)
  const version = await program.version()
  const agents = offeredAgents({
    assistants,
    peers,
    queues,
    descriptions: request.description,
    withHistory: request.history,
    jobs,
    type,
    workers,
    connect: openCalls,
    version,
  })
  const server = open.use(
    await serveA2a({
      host,
      port,
      tls,
      names: url === undefined ? [] : [new URL(url).hostname],
      publicUrl: url?.replace(/\/+$/, ''),
      agents,
      clock,
      logger,
      home,
      callerOf: (message) => callerOf(message, tokens),
      hooks: { allowed: request['allow-webhook'] },
      http: await program.httpRules(home),
      begin: (book) => workers.begin(book),
    }),
  )
  // A second server has been refused by now, so it leaves the token of the first alone.
  const tokenFile = resolve(home, 'myelin-a2a-token')
  open.use(await publishToken(server.token, tokenFile))
  const opened = open.move()
  const cards = agents.map(({ path }) =>
    [server.url, ...(path === '' ? [] : [path]), '.well-known/agent-card.json'].join('/'),
  )
  return { url: server.url, cards, tokenFile, [Symbol.asyncDispose]: () => opened.disposeAsync() }
}

function requireTls({ host = '', url, cert }: A2aServerRequest): void {
  if (isIP(host) === 0) throw usageError(`--host ${host} is not an IP address`)
  if (cert === undefined && !url?.startsWith('https://'))
    throw usageError(
      `on ${host}, clients need TLS; give --cert and --key, or the https address of a proxy with --url`,
    )
}

function readTls({ cert, key, 'client-ca': ca }: A2aServerRequest) {
  if (cert === undefined && key === undefined && ca === undefined) return undefined
  if (cert === undefined || key === undefined)
    throw usageError('--cert and --key belong together; give both')
  const read = (path: string) => {
    try {
      return readFileSync(path)
    } catch (cause) {
      throw new CliError('CLI_INPUT', `${path} cannot be read`, { cause })
    }
  }
  const client = ca === undefined ? {} : { ca: read(ca), requestCert: true }
  return { cert: read(cert), key: read(key), ...client }
}
