// myelin lease guard: makes git respect the leases of assistants.

import { realpathSync } from 'node:fs'
import { isAbsolute, join, relative } from 'node:path'
import { describeError } from '@myelin/base'
import { CliError, type DefineCommand, defineCommand } from '@myelin/command'
import type { AssistantsCommandHost } from '../client/command-host.ts'
import { installCommand } from '../connect/own-command.ts'
import { guardPlace } from '../guard/guard-place.ts'
import { guardCall, guardScript } from '../guard/hook-text.ts'
import { type GuardPlace, installGuard, removeGuard } from '../guard/installed-guards.ts'

const define: DefineCommand<AssistantsCommandHost> = defineCommand

export const leaseGuard = define({
  name: 'lease guard',
  summary: 'Keep commits off files that other assistants have reserved.',
  details: [
    'Makes the hooks of this git repository call "myelin lease check --staged", in all its worktrees. Hooks that exist keep working. To commit anyway, use git commit --no-verify.',
  ],
  options: { remove: { kind: 'flag', describes: 'Remove the guard again.' } },
  examples: ['myelin lease guard', 'myelin lease guard --remove'],
  run: async ({ host, options, environment, output }) => {
    const place = guardPlace()
    const path = join(place.hooksFolder, 'pre-commit')
    if (options.remove) {
      const changed = changing(place, () => removeGuard(host.userFolder(), place))
      output.result({ path, isThere: false }, () => [
        changed.length === 0
          ? `${place.repository} has no guard`
          : `removed the guard of ${place.repository}`,
      ])
      return 0
    }
    const script = guardScript(await installCommand(host, environment))
    const refused = changing(place, () => installGuard(host.userFolder(), place, script))
    const problem = (hook: string) =>
      `${hook} is a link, not executable or no shell script, and is not changed; make it run this line in a shell: ${guardCall}`
    if (refused.includes(path)) throw new CliError('CLI_INPUT', problem(path))
    for (const hook of refused) output.note(problem(hook))
    output.result({ path, isThere: true }, () => [
      `commits here respect leases now (${path})`,
      ...reachOf(place),
    ])
    return 0
  },
})

/** What the user has to know if `core.hooksPath` names another folder. */
function reachOf({ repository, gitFolder, hooksFolder }: GuardPlace): string[] {
  const isIn = (folder: string) => {
    const way = relative(folder, realpathSync.native(hooksFolder))
    return !/^\.\.(?:[\\/]|$)/.test(way) && !isAbsolute(way)
  }
  if (isIn(gitFolder)) return []
  return [
    isIn(repository)
      ? 'These hooks are among the files of this worktree, and have no paths of this machine. Another worktree is guarded once it has them too: commit them, or run this command there.'
      : 'Other repositories may use these hooks too. The guard acts only in those where you run this command.',
  ]
}

function changing(place: GuardPlace, change: () => string[]): string[] {
  try {
    return change()
  } catch (cause) {
    const message = `cannot change the hooks in ${place.hooksFolder}: ${describeError(cause)}; check the folder and core.hooksPath`
    throw new CliError('CLI_INPUT', message, { cause })
  }
}
