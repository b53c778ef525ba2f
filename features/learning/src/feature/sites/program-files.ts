// Reads a training program from a file or a folder, and writes one for Python to import.

import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { basename, dirname, join, posix, resolve } from 'node:path'
import { describeError, shellWord } from '@myelin/base'
import { CliError } from '@myelin/command'
import { programBytesMax, programFilesMax } from './limits.ts'
import { type Program, programFault } from './program.ts'

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Throws `CLI_INPUT`. Of a folder, it leaves out hidden files and `__pycache__`. */
export async function readProgram(path: string): Promise<Program> {
  const name = basename(resolve(path))
  try {
    const isFolder = (await stat(path)).isDirectory()
    if (isFolder === name.endsWith('.py'))
      throw new Error('name a file that ends in .py, or a folder that does not')
    const files: Program['files'][number][] = []
    for await (const inner of isFolder ? pathsIn(path) : [name]) {
      if (files.length >= programFilesMax)
        throw new Error(`it has more than ${programFilesMax} files`)
      if (!inner.endsWith('.py')) throw new Error(`${inner} is no Python file; move it elsewhere`)
      files.push({ path: inner, text: await readText(isFolder ? join(path, inner) : path) })
    }
    const fault = programFault({ name, files })
    if (fault !== undefined) throw new Error(fault)
    return { name, files }
  } catch (cause) {
    const message = `cannot use ${shellWord(path)} as a program: ${describeError(cause)}`
    throw new CliError('CLI_INPUT', message, { cause })
  }
}

/** Replaces the folder, so that it has nothing else, such as the compiled files of another version. */
export async function writeProgram(folder: string, { files }: Program): Promise<void> {
  await rm(folder, { recursive: true, force: true })
  for (const { path, text } of files) {
    await mkdir(dirname(join(folder, path)), { recursive: true, mode: 0o700 })
    await writeFile(join(folder, path), text, { mode: 0o600, flag: 'wx' })
  }
}

async function* pathsIn(root: string, folder = ''): AsyncGenerator<string> {
  const entries = await readdir(join(root, folder), { withFileTypes: true })
  for (const entry of entries.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    if (entry.name.startsWith('.') || entry.name === '__pycache__') continue
    const path = posix.join(folder, entry.name)
    if (entry.isDirectory()) yield* pathsIn(root, path)
    else yield path
  }
}

async function readText(path: string): Promise<string> {
  const found = await stat(path)
  if (!found.isFile()) throw new Error(`${basename(path)} is no regular file`)
  if (found.size > programBytesMax)
    throw new Error(`it is larger than ${programBytesMax / 1024} KiB`)
  return decoder.decode(await readFile(path))
}
