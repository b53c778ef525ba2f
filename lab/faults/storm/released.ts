// The released version with which some machines of a storm begin. It comes from git, and is installed once in the temporary folder.

import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { cpSync, existsSync, mkdtempSync, renameSync, rmSync, statSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'

/** Version 0.4.0. */
export const releasedCommit = '5f0338bc'

const root = resolve(import.meta.dirname, '../../..')
const run = promisify(execFile)

/**
 * Bundles programs of `lab/faults` with the released sources, beside the released command, in a folder that goes with this process.
 * Resolves to undefined if the clone lacks the commit.
 */
export async function bundleReleased(
  programs: Readonly<Record<string, string>>,
  commit: string = releasedCommit,
): Promise<string | undefined> {
  const tree = await releasedTree(commit)
  if (tree === undefined) return undefined
  // Inside the tree, so that imports find its packages.
  const work = mkdtempSync(join(tree, 'storm-'))
  process.once('exit', () => rmSync(work, { recursive: true, force: true }))
  cpSync(join(root, 'lab/faults'), join(work, 'lab/faults'), { recursive: true })
  const entries = Object.entries(programs).map(([name, path]) => [name, join(work, path)])
  const folder = join(work, 'programs')
  const bundler = JSON.stringify(pathToFileURL(join(tree, 'scripts/bundle.ts')))
  const given = [folder, Object.fromEntries(entries)].map((value) => JSON.stringify(value))
  const script = `await (await import(${bundler})).bundleCommand(${given.join()})`
  await run(process.execPath, ['--input-type=module', '--eval', script], { cwd: tree })
  return folder
}

/** The sources of a commit with their dependencies. Undefined if the clone lacks it. */
export async function releasedTree(commit: string): Promise<string | undefined> {
  // In a user namespace every user is root, so the name does not come from the user id.
  const user = createHash('sha256').update(homedir()).digest('hex').slice(0, 8)
  const tree = join(tmpdir(), `myelin-${commit}-${user}`)
  if (!existsSync(tree)) {
    const found = run('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: root })
    if ((await found.catch(() => undefined)) === undefined) return undefined
    await install(tree, commit)
  }
  if (process.getuid !== undefined && statSync(tree).uid !== process.getuid())
    throw new Error(`${tree} belongs to another user; set TMPDIR to a folder of your own`)
  return tree
}

/** The tree gets its name when it is complete, so that a run that is cut off leaves none half made. */
async function install(tree: string, commit: string): Promise<void> {
  const partial = mkdtempSync(`${tree}-`)
  try {
    const archive = join(partial, 'sources.tar')
    await run('git', ['archive', '--output', archive, commit], { cwd: root })
    await run('tar', ['-xf', archive], { cwd: partial })
    rmSync(archive)
    const words = ['ci', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund']
    await run('npm', words, { cwd: partial })
    if (!existsSync(tree)) renameSync(partial, tree)
  } finally {
    rmSync(partial, { recursive: true, force: true })
  }
}
