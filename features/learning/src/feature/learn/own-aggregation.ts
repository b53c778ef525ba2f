// Lets the program of a training make the next weights. The updates lie in files until it has answered.

import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { isBytes, isMap } from '@myelin/base'
import { CliError } from '@myelin/command'
import type { Tensors } from '../../own-model/model.ts'
import type { Aggregate } from '../../own-model/model-steps.ts'
import { safetensorsParts } from '../../tensors/safetensors.ts'
import type { StoredFile } from '../../transfer/arriving-file.ts'
import { unnamedReader } from '../../transfer/unnamed-file.ts'
import type { ProgramInput } from './program-input.ts'

const folderName = 'aggregation'

export function askingProgram(home: string, input: ProgramInput): Aggregate {
  const folder = resolve(home, folderName)
  const write = async (name: string, content: StoredFile | Tensors) => {
    const path = join(folder, `${name}.safetensors`)
    await writeFile(path, partsOf(content), { mode: 0o600 })
    return path
  }
  const remove = () => rm(folder, { recursive: true, force: true })
  return async ({ round, model }, updates) => {
    await remove()
    try {
      await mkdir(folder, { mode: 0o700 })
      const files = []
      for (const [at, { update, worker: agent, ...figures }] of updates.entries())
        files.push({ agent, ...figures, file: await write(`update-${at}`, update) })
      const [weights, result] = [
        await write('before', model.trained),
        join(folder, 'next.safetensors'),
      ]
      const question = { event: 'aggregation-wanted', round, weights, updates: files, result }
      await input.ask(question, `the weights of round ${round}`, `write them to ${result}`)
      return await readFile(result)
    } catch (cause) {
      if (cause instanceof CliError) throw cause
      const message = `cannot aggregate round ${round}: ${(cause as Error).message}`
      throw new CliError('CLI_INPUT', message, { cause })
    } finally {
      await remove()
    }
  }
}

function partsOf(content: StoredFile | Tensors): Uint8Array[] {
  if (isBytes(content)) return [content]
  if (isMap(content)) return safetensorsParts(Object.fromEntries(content as Tensors))
  const { descriptor, bytes } = content as Exclude<StoredFile, Uint8Array>
  return [unnamedReader(descriptor)(0, bytes)]
}
