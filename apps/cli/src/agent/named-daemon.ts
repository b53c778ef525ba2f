// Reaches a running agent without reading the settings, which takes most of the time of a short command. The daemon has
// its own settings, so they are needed only to find its home.

import { existsSync } from 'node:fs'
import { isPlainObject, shellWord } from '@myelin/base'
import { homeByDefault } from '@myelin/command'
import { connectControl } from '@myelin/daemon/control'
import { foreignWriterOf } from '@myelin/transport'
import { fileByDefault } from '../configuration/default-file.ts'
import type { AgentRequest } from './agent-home.ts'
import { type AgentControl, commandCalls } from './command-calls.ts'
import { refusingOutdated } from './outdated-daemon.ts'

type Choice = Pick<AgentRequest, 'options' | 'environment'>

/** The settings outside of groups, apart from `home`. Any other name there may be a mistyped `home`. */
const plainSettings: readonly string[] = ['name', 'listen', 'keepsPorts', 'announce', 'peers']

/** Undefined if there is any doubt, or no agent answers. The caller then reads the settings, which report each fault. */
export async function openNamedDaemon(choice: Choice): Promise<AgentControl | undefined> {
  const home = await plainHome(choice)
  const control = home && (await connectControl(home).catch(() => undefined))
  if (!control) return undefined
  const up = `myelin up --home ${shellWord(home)}`
  return commandCalls(refusingOutdated(control, home), {
    isDaemon: true,
    up,
    close: async () => {},
  })
}

async function plainHome({ options, environment }: Choice): Promise<string | undefined> {
  const isSetting = (name: string) => /^MYELIN_(?!(?:COMMAND|DEBUG|HOME|PASSPHRASE)$)/.test(name)
  const isGiven =
    options.config.length > 0 || options.set.length > 0 || Object.keys(environment).some(isSetting)
  if (isGiven) return undefined
  const named = options.home ?? (environment.MYELIN_HOME || undefined)
  if (named !== undefined) return named.startsWith('~') ? undefined : named
  // Somebody else may have put a home with a socket into this folder.
  if (await foreignWriterOf(homeByDefault).catch(() => true)) return undefined
  return existsSync(fileByDefault) && (await mayNameHome(fileByDefault)) ? undefined : homeByDefault
}

async function mayNameHome(file: string): Promise<boolean> {
  const read = await (await import('@myelin/config/file')).readConfigurationFile(file)
  return (
    !read.ok ||
    Object.entries(read.value.content as object).some(([name, value]) =>
      isPlainObject(value) ? name === 'home' || 'home' in value : !plainSettings.includes(name),
    )
  )
}
