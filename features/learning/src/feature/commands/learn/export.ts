// myelin learn export: takes the result of a training away: the model, its report, a picture of its progress, or its figures.

import { extname } from 'node:path'
import { utf8Encode } from '@myelin/base'
import { CliError, defineCommand, usageError } from '@myelin/command'
import { networkName } from '../../learn/lasting-training.ts'
import { progressPicture } from '../../learn/progress-picture.ts'
import { progressTable, siteTable } from '../../learn/progress-table.ts'
import type { TableEnding } from '../../learn/table-exports.ts'
import {
  readRecord,
  type TrainingRecord,
  trainingHome,
  trainingHomeOption,
} from '../../learn/training-record.ts'

type Writer = (record: TrainingRecord, home: string) => Promise<Uint8Array> | Uint8Array

const writers: Readonly<Record<string, Writer>> = {
  '.safetensors': unlessTables('.safetensors', readNetwork),
  '.onnx': unlessTables('.onnx', readOnnx),
  '.html': unlessTables('.html', () => {
    throw new CliError('CLI_INPUT', 'only a training on tables has a report; export .svg or .csv')
  }),
  '.svg': (record) => utf8Encode(progressPicture(record)),
  '.csv': (record) => utf8Encode(progressTable(record)),
}

export const learnExport = defineCommand({
  name: 'learn export',
  summary: 'Export the result of a training as a file.',
  details: [
    'The ending of the file says what it gets: .safetensors the trained weights, for PyTorch and others; .onnx the model for ONNX Runtime; .html the report of a training on tables; .svg a chart of the progress; .csv the figures of each round.',
    'This also works while the training runs, but a training on tables has its model and its report only at its end.',
  ],
  options: {
    ...trainingHomeOption,
    'by-site': {
      kind: 'flag',
      describes: 'For .csv: the figures of each worker, and not the means.',
    },
  },
  operands: { file: { describes: 'A new file, such as digits.safetensors or progress.svg.' } },
  examples: ['myelin learn export digits.safetensors', 'myelin learn export progress.svg'],
  run: async ({ operands, options, output }) => {
    const { file } = operands
    const ending = extname(file).toLowerCase()
    if (options['by-site'] && ending !== '.csv') throw usageError('--by-site needs a .csv file')
    const write = options['by-site'] ? readSites : writers[ending]
    if (write === undefined) {
      const endings = Object.keys(writers).join(', ')
      throw usageError(`the ending of ${JSON.stringify(file)} is unknown; use one of ${endings}`)
    }
    const home = options.home ?? trainingHome
    const content = await write(await readRecord(home), home)
    const { writeFileAtomic } = await import('@myelin/base/system')
    await writeFileAtomic(file, content, 0o644)
    output.result({ file, bytes: content.length }, () => [`wrote ${file}, ${content.length} bytes`])
    return 0
  },
})

function readSites(record: TrainingRecord): Uint8Array {
  if (record.results.some(({ sites }) => sites !== undefined)) return utf8Encode(siteTable(record))
  const why =
    'only a finished round of your own model has them, unless the training hides its workers'
  throw new CliError('CLI_INPUT', `there are no figures of single workers; ${why}`)
}

function unlessTables(ending: TableEnding, write: Writer): Writer {
  return async (record, home) => {
    if (record.options.target === undefined) return write(record, home)
    const { exportTableTraining } = await import('../../learn/table-exports.ts')
    return exportTableTraining(ending, record, home)
  }
}

async function readOnnx(record: TrainingRecord, home: string): Promise<Uint8Array> {
  const { networkFromFile, networkToOnnx } = await import('../../../index.ts')
  const network = record.plan && networkFromFile(await readNetwork(record, home))
  if (network?.ok) return networkToOnnx(network.value)
  const why = network
    ? 'the saved network is damaged'
    : 'Myelin has only the weights of your own model'
  throw new CliError('CLI_INPUT', `there is no ONNX file, because ${why}; export .safetensors`)
}

/** The network of the last finished round. */
async function readNetwork(record: TrainingRecord, home: string): Promise<Uint8Array> {
  const [learning, { fileStore }] = await Promise.all([
    import('../../../index.ts'),
    import('@myelin/base/system'),
  ])
  const { plan } = record
  const store = fileStore(home)
  if (plan !== undefined) {
    const { shape, model } = plan
    const count = learning.parameterCount(shape, model)
    const checkpoint = await learning.loadCheckpoint(store, plan, count)
    if (checkpoint !== undefined)
      return learning.networkToFile(learning.networkFromWeights(shape, checkpoint.weights, model))
  }
  // A training that ends replaces its checkpoint by this file.
  const file = await store.get(plan === undefined ? learning.modelCheckpointPath : networkName)
  if (file !== undefined) return file
  throw new CliError(
    'CLI_INPUT',
    'no round has ended yet; try again when "myelin learn status" shows one',
  )
}
