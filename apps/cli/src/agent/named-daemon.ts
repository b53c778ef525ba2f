import { shellWord } from '@myelin/base'
import { plainHome } from '@myelin/config/plain-home'
import { connectControl } from '@myelin/daemon/control'
import type { AgentRequest } from './agent-home.ts'
import { type AgentControl, commandCalls } from './command-calls.ts'

type Choice = Pick<AgentRequest, 'options' | 'environment'>

/** Undefined if there is any doubt, or no agent answers. The caller then reads the settings, which report each fault. */
export async function openNamedDaemon({
  options,
  environment,
}: Choice): Promise<AgentControl | undefined> {
  if (options.config.length > 0 || options.set.length > 0) return undefined
  const home = await plainHome(options.home, environment)
  const control = home && (await connectControl(home).catch(() => undefined))
  if (!control) return undefined
  const up = `myelin up --home ${shellWord(home)}`
  return commandCalls(control, { isDaemon: true, up, close: async () => {} })
}
