// Myelin as a user has it: the tarball installed in a folder, with the Python package and the programs beside it.

import assert from 'node:assert/strict'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempDisposableSync,
  renameSync,
  writeFileSync,
} from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import {
  installBeside,
  installPackage,
  packageEnvironment,
} from '@myelin/fixtures/package/package-folder'
import { runTool } from '@myelin/testkit'
import { releasedTree } from '../faults/storm/released.ts'
import type { Release } from './differences.ts'

export interface Installation {
  /** Has `node_modules`, and the sources of the Python package in `python`. */
  readonly folder: string
}

const root = resolve(import.meta.dirname, '../..')
const cache = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'myelin/releases')
const packMsMax = 900_000

export async function installTree(): Promise<Installation & Disposable> {
  const scratch = mkdtempDisposableSync(join(tmpdir(), 'myelin-effects-'))
  const refusal = await installPackage(scratch.path)
  assert.equal(refusal, undefined)
  copyPython(root, scratch.path)
  return { folder: scratch.path, [Symbol.dispose]: () => scratch.remove() }
}

export async function installRelease(release: Release): Promise<Installation> {
  const folder = join(cache, release)
  if (existsSync(folder)) return { folder }
  console.log(`packing ${release}`)
  const tree = await releasedTree(release)
  assert.ok(tree, `this clone lacks the commit ${release}; fetch its whole history`)
  mkdirSync(cache, { recursive: true })
  // The folder gets its name when it is complete.
  using partial = mkdtempDisposableSync(`${folder}-`)
  const words = ['run', '-s', 'package', '--', '--pack-destination', partial.path]
  const options = { cwd: tree, environment: packageEnvironment, timeoutMs: packMsMax }
  const { code, stdout, stderr } = await runTool('npm', words, options)
  assert.equal(code, 0, stderr)
  writeFileSync(join(partial.path, 'package.json'), '{ "type": "module" }')
  await installBeside(partial.path, `./${stdout.trim().split('\n').at(-1)}`)
  copyPython(tree, partial.path)
  if (!existsSync(folder)) renameSync(partial.path, folder)
  return { folder }
}

function copyPython(tree: string, folder: string): void {
  cpSync(join(tree, 'sdks/python/src'), join(folder, 'python'), { recursive: true })
}
