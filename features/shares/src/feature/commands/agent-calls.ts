// How the commands of shares reach their agent, and find it again after its restart.

import { connect, type Socket } from 'node:net'
import { setInterval } from 'node:timers'
import { setTimeout as delay } from 'node:timers/promises'
import {
  type AgentCalls,
  type AgentChoice,
  type CommandContext,
  type CommandHost,
  type DefineCommand,
  defineCommand,
  type MethodTypes,
  type ServiceHost,
} from '@myelin/command'
import { reconnectBackoff } from '../../limits.ts'
import type { ShareMethods } from '../methods.ts'

export interface SharesCommandHost extends CommandHost, ServiceHost<object> {
  /** The home of the agent that the command line means. */
  homeOf(choice: AgentChoice): Promise<string>
  /** What `net.connect` takes to reach that agent while it runs. */
  homeSocket(home: string): string
  /** One call of a method that takes the connection over. Throws `NODE_DAEMON_ABSENT`. */
  openCall(
    home: string,
    call: { readonly method: string; readonly params: object; readonly signal: AbortSignal },
  ): Promise<{ readonly result: unknown; readonly socket: Socket }>
  /** Without it, every few MiB that pass this process cause a full garbage collection. It follows that agent's settings. */
  tuneProcess(choice: AgentChoice): Promise<Disposable>
  /** The methods of an agent that `runService` has started. */
  callsOf<Methods extends MethodTypes<Methods>>(agent: object): Promise<AgentCalls<Methods>>
}

export type ShareAgent = AgentCalls<ShareMethods>
export type ShareContext = CommandContext<SharesCommandHost> & { readonly options: object }

export const define: DefineCommand<SharesCommandHost> = defineCommand

export const lifetime =
  'It lasts until you stop this command, also over a restart of the agent. If the agent is not running, it runs inside this command. With --store, the command ends at once, and the agent keeps it for good; see "myelin share".'

/** Runs `work` until the command is stopped, and again whenever the agent has restarted. */
export async function keepRunning(
  context: ShareContext,
  work: (agent: ShareAgent) => Promise<void>,
): Promise<void> {
  const { host, output, signal } = context
  const choice = asCaller(context.options)
  const find = () =>
    host.openDaemon<ShareMethods>(choice).catch((error: unknown) => {
      if (!isAgentGone(error) && Object(error).code !== 'CLI_HOME') throw error
    })
  let daemon = await find()
  try {
    if (daemon === undefined) return await runInside(context, work)
  } catch (error) {
    // Another command may have started the agent at the same moment.
    const isTaken = /^(?:NODE_DAEMON_RUNS|TRANSPORT_IN_USE)$/.test(Object(error).code)
    const endMs = performance.now() + reconnectBackoff.maxMs
    while (isTaken && daemon === undefined && performance.now() < endMs)
      daemon = await delay(reconnectBackoff.firstMs).then(find)
    if (daemon === undefined) throw error
  }
  for (; !signal.aborted; daemon = await find()) {
    if (daemon !== undefined) {
      await using agent = daemon
      await work(agent).catch((error: unknown) => {
        if (!signal.aborted && !isAgentGone(error)) throw error
      })
      if (signal.aborted) return
      output.note('the agent has stopped; waiting for it')
    }
    await delay(reconnectBackoff.firstMs)
  }
  await daemon?.[Symbol.asyncDispose]()
}

async function runInside(
  context: ShareContext,
  work: (agent: ShareAgent) => Promise<void>,
): Promise<void> {
  const failed = new AbortController()
  const signal = AbortSignal.any([context.signal, failed.signal])
  await context.host.runService({ ...context, signal }, async (own, started) => {
    const agent = await context.host.callsOf<ShareMethods>(own)
    started
      .then(() => work(agent))
      .catch((error: unknown) => {
        if (!signal.aborted && !isAgentGone(error)) failed.abort(error)
      })
    return agent
  })
  failed.signal.throwIfAborted()
}

/**
 * Calls `found` each second while the home has a running agent. That cannot open its mail until the
 * agent inside a command has closed.
 */
export function watchForDaemon(path: string, found: () => void): Disposable {
  return setInterval(() => {
    const socket = connect(path, () => {
      socket.destroy()
      found()
    }).on('error', () => {})
  }, 1000)
}

/** A user who has a mesh key but no agent gets one, unless `--mesh` asks for one of its own. */
export function asCaller(options: object): AgentChoice {
  const { mesh, 'mesh-key': key } = Object(options)
  return { ...(options as AgentChoice), callsPeer: mesh !== true && key === undefined }
}

export function isAgentGone(error: unknown): boolean {
  const { code, kind } = Object(error)
  return code === 'NODE_DAEMON_ABSENT' || (code === 'NODE_CONTROL' && kind === 'recoverable')
}
