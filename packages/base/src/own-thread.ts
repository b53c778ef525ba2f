// Starts the threads of Myelin. Their modules are files beside the one that starts them. In a single
// executable they are assets, because a thread cannot open the files in there. Bundlers leave such
// files behind, so the package also has the code of some threads as text.

import { existsSync } from 'node:fs'
import { dirname, extname, join } from 'node:path'
import { getAsset, getAssetKeys, isSea } from 'node:sea'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { Worker, type WorkerOptions } from 'node:worker_threads'
import { BaseError } from './errors.ts'

/** A thread that also runs where its file is absent, if the build has embedded its code. */
interface EmbeddedThread {
  readonly url: string | undefined
  readonly code?: string | undefined
}

/**
 * Starts the module `name`, which has no extension and stands beside the module at `from`
 * (`import.meta.url`). Throws `BASE_PACKAGE` in a bundle that lacks it.
 */
export function startThread(
  name: string,
  from: string | EmbeddedThread,
  options: WorkerOptions,
): Worker {
  const { url, code }: EmbeddedThread = typeof from === 'object' ? from : { url: from }
  const asText = { ...options, eval: true, execArgv: ['--input-type=module'] }
  const asset = `${name}.mjs`
  if (isSea() && getAssetKeys().includes(asset)) return new Worker(getAsset(asset, 'utf8'), asText)
  const path = url?.startsWith('file:') && join(dirname(fileURLToPath(url)), name + extname(url))
  if (path && existsSync(path)) {
    // A thread inherits this option, with which Node.js runs no file.
    if (!process.execArgv.some((one) => one.startsWith('--input-type')))
      return new Worker(path, options)
    return new Worker(`import(${JSON.stringify(pathToFileURL(path))})`, { ...options, eval: true })
  }
  if (code !== undefined) return new Worker(code, asText)
  const message = `the thread "${name}" cannot run in a bundle; mark the package myelin as external`
  throw new BaseError('BASE_PACKAGE', message, { kind: 'usage' })
}
