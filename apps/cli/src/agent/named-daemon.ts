// Reaches a running agent without reading the settings, which takes most of the time of a short command. The daemon has
// its own settings, so they are needed only to find its home.

import { existsSync } from 'node:fs'
import { MyelinError, shellWord } from '@myelin/base'
import { homeByDefault } from '@myelin/command'
import { connectControl } from '@myelin/daemon/control'
import { fileByDefault } from '../configuration/default-file.ts'
import type { AgentRequest } from './agent-home.ts'
import { type AgentControl, commandCalls } from './command-calls.ts'
import { refusingOutdated } from './outdated-daemon.ts'

/** Undefined if the settings have to say which home is meant, or have been given for this call, or no agent runs there. */
export async function openNamedDaemon(
  request: Pick<AgentRequest, 'options' | 'environment'>,
): Promise<AgentControl | undefined> {
  const home = await plainHome(request)
  if (home === undefined) return undefined
  try {
    const control = refusingOutdated(await connectControl(home), home)
    const up = `myelin up --home ${shellWord(home)}`
    return commandCalls(control, { isDaemon: true, up, close: async () => {} })
  } catch (error) {
    if (error instanceof MyelinError && error.code === 'NODE_DAEMON_ABSENT') return undefined
    throw error
  }
}

async function plainHome({
  options,
  environment,
}: Pick<AgentRequest, 'options' | 'environment'>): Promise<string | undefined> {
  const isSetting = (name: string) => /^MYELIN_(?!(?:COMMAND|DEBUG|HOME|PASSPHRASE)$)/.test(name)
  const isGiven =
    options.config.length > 0 || options.set.length > 0 || Object.keys(environment).some(isSetting)
  if (isGiven) return undefined
  const named = options.home ?? (environment.MYELIN_HOME || undefined)
  if (named !== undefined) return /^(?:$|~)/.test(named) ? undefined : named
  if (!existsSync(fileByDefault)) return homeByDefault
  const read = await (await import('@myelin/config/file')).readConfigurationFile(fileByDefault)
  return read.ok && Object(read.value.content).home === undefined ? homeByDefault : undefined
}
