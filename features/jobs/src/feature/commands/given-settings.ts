// A running agent has the settings of its own start. Those that a command was given go with its calls,
// so that a job gets to the same place whether the agent runs or not.

import { resolve } from 'node:path'
import type { AgentCalls, AgentChoice, CommandHost } from '@myelin/command'
import type { PlaceOptions } from '../../options.ts'
import { type JobMethods, jobMethods } from '../protocol.ts'

type Calls = AgentCalls<JobMethods>

/** Takes `calls` over. Throws `JOB_INPUT` if the agent would seal the jobs with another key file. */
export async function withGivenSettings(
  calls: Calls,
  host: CommandHost,
  options: AgentChoice & PlaceOptions,
): Promise<Calls> {
  if (!calls.isDaemon) return calls
  await using undo = new AsyncDisposableStack()
  undo.use(calls)
  const given = (name: string) => host.givenSetting(options, `jobs.${name}`)
  const defaults = { at: await given('at'), keepMs: await given('keepMs') }
  const filled = <Params extends object>(method: keyof JobMethods, params: Params): Params => {
    const open = Object.entries(defaults).filter(
      ([name]) => name in jobMethods[method].params && Object(params)[name] === undefined,
    )
    return { ...params, ...Object.fromEntries(open) }
  }
  const keyFile = await given('keyFile')
  if (typeof keyFile === 'string')
    await calls.call(
      'job-place',
      filled('job-place', { at: options.at, keyFile: resolve(keyFile) }),
    )
  undo.move()
  return {
    ...calls,
    call: (method, params, signal) => calls.call(method, filled(method, params), signal),
    follow: (method, params, signal) => calls.follow(method, filled(method, params), signal),
  }
}
