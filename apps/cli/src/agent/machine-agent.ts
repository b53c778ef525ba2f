// Chooses among the agents in the user's data folder, for a command in a folder that has no agent.

import { redactAddresses, shellWord } from '@myelin/base'
import { CliError, printable } from '@myelin/command'
import type { UserAgent } from '@myelin/node'
import { runningUserHome, userAgents } from '@myelin/node'
import { hasMeshStart, meshWords, readMeshStart } from './mesh-start.ts'

export interface MachineSearch {
  /** The command cannot be taken back, so it refuses to choose among several agents. */
  readonly mustBeSure?: boolean
}

/** Follows docs/concepts/which-agent.md. Throws `CLI_HOME` if the command must be sure and cannot. */
export async function findMachineAgent(search: MachineSearch): Promise<UserAgent | undefined> {
  const { mustBeSure = false } = search
  const all = userAgents()
  const running: UserAgent[] = []
  for (let home = await runningUserHome(); home !== undefined; ) {
    running.push(...all.filter(({ path }) => path === home))
    home = mustBeSure ? await runningUserHome(home) : undefined
  }
  const resting = all.toSorted((a, b) => rankOf(a) - rankOf(b))
  const found = running.length > 0 ? running : resting
  if (!mustBeSure || found.length <= 1) return found[0]
  const lines = found.map(
    ({ path, name }) => `  --home ${shellWord(path)}${name ? `  (${printable(name)})` : ''}`,
  )
  const problem = 'there is no agent in this folder, and this machine has several; name one:'
  throw new CliError('CLI_HOME', [problem, ...lines].join('\n'))
}

/** An agent that was meant while it ran is still meant after a reboot. One that only commands have used comes last. */
function rankOf({ path, name, isHost }: UserAgent): number {
  if (isHost) return 1
  return hasMeshStart(path) || !/^(?:agent-\d+)?$/.test(name ?? '') ? 0 : 2
}

/** The command that starts the agent of a home in the user's mesh. */
export function meshStart(home: string, name: string | undefined): string {
  const named = name ? ` --name ${shellWord(printable(name))}` : ''
  const { name: _, ...earlier } = readMeshStart(home) ?? {}
  const words = meshWords(earlier).map(redactAddresses).map(shellWord).join(' ')
  return `myelin up ${words} --home ${shellWord(home)}${named}`
}

/** The line with which a command says which agent it means. */
export function meaningLine(home: string, name: string | undefined): string {
  return `using ${name ? `the agent ${printable(name)}` : 'the agent'} in ${printable(home, 4096)}`
}
