// The agent of `myelin work`: the one that is running, or else one that runs inside the command.

import type { AgentChoice, CommandContext } from '@myelin/command'
import type { PlaceOptions } from '../../options.ts'
import type { WorkHost } from '../host.ts'
import { lending } from '../lending.ts'
import { codeOf, inTurn, isAgentGone, type JobCalls, nap, runningAgent } from './job-agent.ts'

export interface WorkContext extends CommandContext<WorkHost> {
  readonly options: AgentChoice & PlaceOptions
  /** Whether the command line has options for an agent that is about to start. */
  readonly needsOwn: boolean
  /** Whether another program starts the agent. */
  readonly waits: boolean
}

type Work = (calls: JobCalls) => Promise<void>

/** A command that cannot start the agent may have a rival that is about to. It looks so often before each further start. */
const rivalLooks = 15
const startsMax = 5

/** Repeats `work` when the agent has gone. Resolves when `work` does, or after `myelin down` of its own agent. */
export async function withWorkAgent(context: WorkContext, work: Work): Promise<void> {
  const { output, signal, needsOwn, waits } = context
  let mayStart = !waits
  let [starts, looks] = [0, 0]
  for (; ; await nap(signal)) {
    await using calls = needsOwn ? undefined : await runningAgent(context)
    if (calls !== undefined) {
      ;[starts, looks] = [0, 0]
      try {
        const { at } = context.options
        mayStart = (await inTurn(signal, () => calls.call('job-place', { at }))).isLent && !waits
        return await work(calls)
      } catch (error) {
        if (!isAgentGone(error)) throw error
        output.note(`the agent has stopped; ${mayStart ? 'starting it here' : 'waiting for it'}`)
      }
    } else if (looks > 0) looks -= 1
    else if (mayStart)
      try {
        return await withOwnAgent(context, work)
      } catch (error) {
        const isRace = ['NODE_DAEMON_RUNS', 'TRANSPORT_IN_USE'].includes(codeOf(error) ?? '')
        starts += 1
        if (needsOwn || !isRace || starts === startsMax) throw error
        if (starts === 1) output.note('another process may be starting the agent; waiting for it')
        looks = rivalLooks
      }
  }
}

/** The command uses its socket as other commands do. The agent outlives the drain. */
async function withOwnAgent(context: WorkContext, work: Work): Promise<void> {
  const { host, output, environment, options } = context
  const [stop, stopped] = [new AbortController(), new AbortController()]
  const created = Promise.withResolvers<string | undefined>()
  lending.isOn = true
  const serving = host.runService(
    { host, output, environment, options, signal: stop.signal },
    async ({ configuration }) => {
      created.resolve(configuration.home)
      return new AsyncDisposableStack()
    },
  )
  const ended = serving.catch(() => {}).then(() => stopped.abort())
  try {
    const home = await Promise.race([created.promise, ended])
    const reaching = {
      host,
      options: { ...options, home: home ?? options.home },
      signal: stopped.signal,
    }
    for (; !stopped.signal.aborted; await nap(stopped.signal).catch(() => {})) {
      await using calls = await runningAgent(reaching)
      if (calls !== undefined) return await work(calls)
    }
  } catch (error) {
    if (!isAgentGone(error)) throw error
  } finally {
    stop.abort()
    // Its failure to start is the reason for all that went wrong here.
    await serving
  }
}
