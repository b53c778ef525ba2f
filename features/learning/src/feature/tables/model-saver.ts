// Writes the model of a training on tables where `--save` says.

import { access, constants, stat } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { writeFileAtomic } from '@myelin/base/system'
import { usageError } from '@myelin/command'
import type { TableModel } from '../../tables/table-model.ts'
import { tableModelToFile } from '../../tables/use/model-file.ts'
import { tableModelToOnnx } from '../../tables/use/onnx.ts'

export async function modelSaver(
  path: string | undefined,
  data: string,
): Promise<(model: TableModel) => Promise<void>> {
  if (path === undefined) return async () => {}
  await requireWritable(path, data)
  const encode = path.endsWith('.onnx') ? tableModelToOnnx : tableModelToFile
  return (model) => writeFileAtomic(path, encode(model), 0o644)
}

/** Fails before the training, whose result would be lost. */
export async function requireWritable(path: string, data: string): Promise<void> {
  if (resolve(path) === resolve(data)) throw usageError(`${path} is the table; name another file`)
  const isFolder = (await stat(path).catch(() => undefined))?.isDirectory() === true
  const isOpen = await access(dirname(path), constants.W_OK).then(
    () => true,
    () => false,
  )
  if (isFolder || !isOpen)
    throw usageError(`cannot write ${path}; name a file in a folder that exists`)
}
