// A protection that the settings ask for takes effect, or the agent does not start.

import { fileStore } from '@myelin/base/system'
import type { Configuration } from '../configuration/config-settings.ts'
import type { Start } from '../requirements/start-options.ts'
import type { CreateAgentOptions } from './create-options.ts'

/** Such an agent asks for no protection, and loads none of the code that checks them. */
export function isPlainAgent(options: CreateAgentOptions): boolean {
  return Object.keys(options).every((name) => name === 'name' || name === 'listen')
}

/**
 * Throws `NODE_CONFIGURATION` for a start whose settings cannot act. The agent of one call may still
 * work on its home, so that its owner can repair it, but it admits no peer.
 */
export async function withProtections(
  start: Start<CreateAgentOptions>,
  configuration: Configuration,
  { isStart, isCommand }: { readonly isStart: boolean; readonly isCommand: boolean },
): Promise<Start<CreateAgentOptions>> {
  if (isPlainAgent(start.options)) return start
  const checks = await import('../health/void-settings/void-settings.ts')
  const options = isCommand
    ? await withoutNewPassphrase(start.options, configuration)
    : start.options
  if (isStart) await checks.requireProtections(configuration, { ...options, isCommand })
  else if ((await checks.missingProtections(configuration, { ...options, isCommand })).length > 0) {
    const unmet = 'a setting of security has no effect; its owner can see which with: myelin doctor'
    return { ...start, options, unmet: start.unmet ?? unmet }
  }
  return { ...start, options }
}

/** Only the agent of a home encrypts it. A command may run beside that agent, with the passphrase of something else. */
async function withoutNewPassphrase(
  options: CreateAgentOptions,
  { home }: Configuration,
): Promise<CreateAgentOptions> {
  if (options.passphrase === undefined || home === undefined) return options
  const { isUnencrypted } = await import('@myelin/home/home-encryption')
  return (await isUnencrypted(fileStore(home))) ? { ...options, passphrase: undefined } : options
}
