// Gives every start of an agent the requirements of its home (docs/reference/configuration.md).

import { existsSync } from 'node:fs'
import { describeError, type Logger } from '@myelin/base'
import { describeFault, withSettings } from '@myelin/config'
import { type AnyFeature, expandHome, NodeError } from '@myelin/feature'
import { provenanceOf } from '../configuration/configuration.ts'
import { HomeRequirements } from './home-requirements.ts'
import { isRequirement, lastingSettings } from './requirement-list.ts'
import { describeSource, forgetCommand, isOwnHome, type Requirements } from './settings-record.ts'
import { isThisStart, statedIn } from './stated.ts'

interface StartOptions {
  readonly home?: string | undefined
  readonly features?: readonly AnyFeature[] | undefined
}

export interface Start<Options> {
  readonly options: Options
  /** Why the agent may work on its home, but must admit no peer. Peers are told this. */
  readonly unmet: string | undefined
  /** Call it when the agent has accepted the options, and before it listens. */
  remember(logger: Logger): Promise<void>
}

/**
 * What a command gives the agent of one call holds for that call alone, unless it is a lasting setting. Throws `NODE_CONFIGURATION`
 * for a requirement that this start cannot meet.
 */
export async function withRequirements<Options extends StartOptions>(
  options: Options,
  { isForOneCall = false }: { readonly isForOneCall?: boolean } = {},
): Promise<Start<Options>> {
  const home = expandHome(options.home as string)
  const all = await HomeRequirements.read(home)
  const stated = statedIn(home, options)
  const inherited = all.inheritedBy(stated)
  const remembered = new Map([...all.remembered].filter(([path]) => inherited.has(path)))
  const [fault] = isOwnHome(home) ? all.faults : []
  const unmet = fault
    ? `the settings of the agent in ${home} have an error: ${describeFault(fault)}`
    : unmetOf(home, remembered)
  if (unmet !== undefined && (!isForOneCall || missingFile(remembered) !== undefined))
    throw new NodeError('NODE_CONFIGURATION', unmet, { kind: 'usage' })
  const values = [...inherited]
    .filter(([path]) => path !== 'policyEngine')
    .map(([path, { value }]) => [path, value] as const)
  const remember = async (logger: Logger): Promise<void> => {
    for (const [setting, { source }] of all.remembered) {
      const fields = { setting, from: describeSource(source) }
      if (remembered.has(setting))
        logger.log('warn', 'requirement-kept', { ...fields, undo: forgetCommand(home, [setting]) })
      else if (isThisStart(source) && !stated.has(setting))
        logger.log('warn', 'requirement-withdrawn', fields)
    }
    const lasting = [...stated].filter(
      ([path, { value }]) => lastingSettings.includes(path) && isRequirement(path, value),
    )
    const noted = isForOneCall
      ? all.remember(new Map(lasting))
      : all.remember(stated, provenanceOf(options)?.files)
    // An agent also runs on a disk that is full or read-only.
    await noted.catch((error) =>
      logger.log('warn', 'requirements-not-kept', { reason: describeError(error) }),
    )
  }
  const brief = fault ? 'its settings have an error' : 'it lacks the policyEngine of its program'
  return { options: withSettings(options, values), unmet: unmet && brief, remember }
}

function unmetOf(home: string, remembered: Requirements): string | undefined {
  const path = missingFile(remembered) ?? 'policyEngine'
  const one = remembered.get(path)
  if (one === undefined) return undefined
  const problem =
    path === 'policyEngine'
      ? 'this start has none; start the agent with that program'
      : `${one.value} does not exist; put it back, or name another file`
  return `the agent requires ${path}, as ${describeSource(one.source)} said, but ${problem}, or withdraw the requirement with: ${forgetCommand(home, [path])}`
}

function missingFile(remembered: Requirements): string | undefined {
  return [...remembered].find(
    ([path, { value }]) => path.endsWith('File') && !existsSync(String(value)),
  )?.[0]
}
