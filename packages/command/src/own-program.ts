// How this command is started again as a process of its own: with the same Node.js and the same
// files, whatever PATH says.

import { existsSync, realpathSync } from 'node:fs'
import { basename, delimiter, isAbsolute, join } from 'node:path'
import { isSea } from 'node:sea'

export interface OwnProgram {
  readonly program: string
  /** The words before those of the command. A single executable has none. */
  readonly words: readonly string[]
}

type Environment = Readonly<Record<string, string | undefined>>

/** Links in these folders go with a shell, a run of a package manager or a version. */
const passing = /[\\/](?:fnm_multishells|_npx|dlx|\.bin|xfs-\w+|yarn--[\d.-]+|Cellar)[\\/]/

/** For a process that starts now. */
export function ownProgram(): OwnProgram {
  // An upgrade may have removed the file since this process began, while its link leads to the new one.
  const program = existsSync(process.execPath) ? process.execPath : process.argv0
  if (isSea()) return { program, words: [] }
  return { program, words: [...process.execArgv, realpathSync(process.argv[1] as string)] }
}

/** For a program that starts the command's file. Undefined in an executable that runs no other script. */
export function scriptProgram(script: string): OwnProgram | undefined {
  if (isSea() || process.versions.electron !== undefined) return undefined
  return {
    program: existsSync(process.execPath) ? process.execPath : process.argv0,
    words: [script],
  }
}

/** For a file that outlasts this version of Node.js and of Myelin. */
export function lastingProgram(environment: Environment): OwnProgram {
  const program = lastingPath(process.execPath, process.argv0, environment)
  if (isSea()) return { program, words: [] }
  const script = process.argv[1] as string
  return { program, words: [...process.execArgv, lastingPath(realpathSync(script), script, {})] }
}

/**
 * Package managers keep each version in a folder of its own, and move a link at an upgrade. Returns
 * such a link to the file `real`, which was started as `called`, or else the file itself. Shims are no
 * such links: they choose a version by the working folder.
 */
export function lastingPath(real: string, called: string, { PATH = '' }: Environment): string {
  const links = [
    real.replace(/\/Cellar\/([^/]+)\/[^/]+\//, '/opt/$1/'),
    real.replace(/([\\/])node-versions[\\/][^\\/]+[\\/]installation/, '$1aliases$1default'),
    real.replace(/^\/snap\/([^/]+)\/[^/]+\//, '/snap/$1/current/'),
    called,
    ...PATH.split(delimiter).map((folder) => join(folder, basename(real))),
  ]
  const lasts = (link: string) => link !== real && isAbsolute(link) && !passing.test(link)
  return links.find((link) => lasts(link) && leadsTo(link, real)) ?? real
}

/** The folder in which npx or `pnpm dlx` keeps a path. It may be emptied at any time. */
export function cacheFolderOf(path: string): string | undefined {
  return /^(.*[\\/](?:_npx|dlx)[\\/].*?)[\\/]node_modules[\\/]/.exec(path)?.[1]
}

function leadsTo(link: string, real: string): boolean {
  try {
    return realpathSync(link) === real
  } catch {
    return false
  }
}
