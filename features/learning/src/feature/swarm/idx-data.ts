// Reads MNIST from a folder with the four IDX files under their usual names, gzipped or not.

import { existsSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Result } from '@myelin/base'
import { isError } from '@myelin/base'
import { CliError } from '@myelin/command'
import { type Dataset, dataset } from '../../dataset.ts'
import { parseIdxImages, parseIdxLabels } from '../../digits/idx.ts'
import { idxBytesMax } from '../../limits.ts'

export type IdxPart = 'train' | 't10k'

/** Reads one half of the data. Throws `CLI_INPUT` with the file and what to do. */
export function readIdx(folder: string, part: IdxPart): Dataset {
  const images = read(folder, `${part}-images-idx3-ubyte`, parseIdxImages)
  const labels = read(folder, `${part}-labels-idx1-ubyte`, parseIdxLabels)
  try {
    return dataset(images, labels)
  } catch (cause) {
    const reason = isError(cause) ? cause.message : String(cause)
    throw new CliError(
      'CLI_INPUT',
      `the ${part} images and labels in ${folder} do not match: ${reason}`,
      { cause },
    )
  }
}

function read(
  folder: string,
  name: string,
  parse: (file: Uint8Array) => Result<Uint8Array>,
): Uint8Array {
  // Downloaded files have a dot before idx, and torchvision places them below MNIST/raw.
  const names = [name, name.replace('-idx', '.idx')].flatMap((one) => [one, `${one}.gz`])
  const folders = [folder, join(folder, 'raw'), join(folder, 'MNIST', 'raw')]
  const paths = folders.flatMap((one) => names.map((file) => join(one, file)))
  const path = paths.find((candidate) => existsSync(candidate) && statSync(candidate).isFile())
  if (path === undefined)
    throw new CliError(
      'CLI_INPUT',
      `${folder} has neither ${name} nor ${name}.gz; name a folder of MNIST IDX files`,
    )
  if (statSync(path).size > idxBytesMax)
    throw new CliError('CLI_INPUT', `${path} is too large for an IDX file of 28 x 28 digits`)
  const parsed = parse(readFileSync(path))
  if (parsed.ok) return parsed.value
  throw new CliError('CLI_INPUT', `cannot read ${path} (${parsed.fault}); download the file again`)
}
