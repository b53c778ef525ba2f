// myelin lease check: tells whether other assistants have reserved files.

import { execFileSync } from 'node:child_process'
import { describeError, mib } from '@myelin/base'
import type { DefineCommand } from '@myelin/command'
import { CliError, defineCommand, printable, usageError } from '@myelin/command'
import type { Lease } from '../../leases.ts'
import type { AssistantsCommandHost } from '../client/command-host.ts'
import { hostHome } from '../client/host-home.ts'
import type { AssistantMethods } from '../control/assistant-protocol.ts'

type Wish = AssistantMethods['assistant-leases']['params']

/** Paths in one call to the agent. */
const partLength = 4000

const define: DefineCommand<AssistantsCommandHost> = defineCommand

export const leaseCheck = define({
  name: 'lease check',
  summary: 'Check whether other assistants have reserved files.',
  details: [
    'Ends with 1 if an assistant has an exclusive lease on one of the paths. An assistant that runs this command itself does not count. "myelin lease guard" makes git call this before each commit.',
    'If the agent of this machine is not running, there are no leases to respect.',
  ],
  operands: {
    path: { describes: 'Paths or patterns, as for a lease.', optional: true, repeats: true },
  },
  options: {
    staged: { kind: 'flag', describes: 'Check the files of the next commit.' },
    home: {
      kind: 'text',
      value: 'DIR',
      describes: 'Use the running agent in this folder instead of the one of this machine.',
    },
  },
  examples: ['myelin lease check src/api', 'myelin lease check --staged'],
  run: async ({ host, operands, options, environment, output }) => {
    const paths = [...(operands.path ?? [])]
    if (paths.length === 0 && !options.staged)
      throw usageError('name a path, or use --staged for the files of the next commit')
    const files = options.staged ? stagedFiles() : []
    const { ancestors } = await import('../client/ancestors.ts')
    const home = options.home ?? (environment.MYELIN_HOME || hostHome(host))
    const processes = ancestors()?.map(({ pid }) => pid)
    const project = environment.MYELIN_PROJECT
    const about = {
      folder: process.cwd(),
      ...(project && { project }),
      ...(processes && { processes }),
    }
    const ask = (wish: Wish) =>
      host.callAgent<AssistantMethods, 'assistant-leases'>(home, 'assistant-leases', wish)
    const found = new Map<string, Lease>()
    let warning: string | undefined
    try {
      for (const part of inParts(paths, files)) {
        const { leases, note } = await ask({ ...about, ...part })
        warning ??= note
        for (const one of leases) found.set(`${one.holder} ${one.project} ${one.pattern}`, one)
      }
    } catch (error) {
      // A path that is not understood must not look free.
      if (Object(error).code === 'ASSISTANT_LEASE') throw usageError(describeError(error))
      output.note(`leases are not checked: ${describeError(error)}`)
    }
    const leases = [...found.values()]
    if (warning !== undefined) output.note(printable(warning))
    output.result({ leases, ...(warning && { note: warning }) }, function* () {
      for (const { pattern, holderName, untilMs, isForeign } of leases) {
        const minutes = Math.max(1, Math.round((untilMs - Date.now()) / 60_000))
        const terms = `is reserved by ${printable(holderName)} for ${minutes} min`
        // The assistant that commits reads this, so the words of another owner get their frame.
        if (isForeign) yield* [`this path ${terms}:`, `| ${printable(pattern)}`]
        else yield `${printable(pattern)} ${terms}`
      }
    })
    return leases.length === 0 ? 0 : 1
  },
})

function* inParts(paths: string[], files: string[]): Iterable<Pick<Wish, 'paths' | 'files'>> {
  for (let at = 0; at < Math.max(paths.length, files.length); at += partLength)
    yield { paths: paths.slice(at, at + partLength), files: files.slice(at, at + partLength) }
}

/** Both names of a renamed file count, and no setting of git hides a file or a submodule. */
function stagedFiles(): string[] {
  const all = ['--no-renames', '--ignore-submodules=none', '--name-only', '-z']
  const words = ['-c', 'diff.relative=false', 'diff', '--cached', ...all]
  const options = {
    encoding: 'utf8',
    stdio: 'pipe',
    maxBuffer: 512 * mib,
    windowsHide: true,
  } as const
  try {
    return execFileSync('git', words, options).split('\0').filter(Boolean)
  } catch (cause) {
    throw new CliError('CLI_INPUT', 'this folder is not in a git repository', { cause })
  }
}
