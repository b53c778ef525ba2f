// myelin learn join: takes part in a training on this machine, until it ends.

import { existsSync } from 'node:fs'
import {
  CliError,
  type DefineCommand,
  defineCommand,
  printableReason,
  usageError,
} from '@myelin/command'
import { tableOptions } from '@myelin/tables'
import type { TrainingHost } from '../../host.ts'
import type { WorkerLine } from '../../swarm/events.ts'
import { orParentGone } from '../../swarm/parent.ts'
import { workerOptions, workOnTraining } from '../../swarm/work-on-training.ts'
import { isTablePath } from '../../tables/table-plan.ts'

const define: DefineCommand<TrainingHost> = defineCommand

export const learnJoin = define({
  name: 'learn join',
  summary: 'Take part in federated learning with the data of this machine.',
  details: [
    '"myelin learn start" prints the token. The data stays here, and only what the model learns from it is sent. The command ends with the training.',
    'With --home, the worker can go on after a restart without another token.',
    'Other users of this machine can see a token on the command line, so prefer - and the standard input.',
  ],
  options: {
    ...workerOptions,
    save: {
      kind: 'text',
      value: 'FILE',
      describes:
        'File for the model of a training on tables: FILE.onnx for ONNX, else safetensors.',
    },
    share: {
      kind: 'text',
      value: 'K/N',
      describes:
        'Use only every Nth row of the table, from row K on. K/N:pairs takes pairs of rows.',
    },
    ...tableOptions,
  },
  operands: {
    token: {
      describes: 'The token, or - for the standard input. Not needed to come back with --home.',
      optional: true,
    },
  },
  examples: [
    'myelin learn join myelin-join-AcP… --data table.csv',
    'myelin learn join - --home ./worker < token',
  ],
  run: async ({ host, operands, options, output, signal }) => {
    const ended = new AbortController()
    let counted = 0
    const say = (line: WorkerLine) => {
      output.record(line, () => printableReason(lineText(line)))
      if (line.event !== 'work') return
      if (line.work.kind === 'update-confirmed') counted += 1
      if (line.work.kind === 'training-ended') ended.abort()
    }
    const stop = AbortSignal.any([signal, ended.signal])
    const worker = { ...options, token: operands.token, reverse: false }
    const { data, save, share } = options
    if (isTablePath(data)) {
      const { joinTables } = await import('../../tables/join-tables.ts')
      await joinTables({ ...worker, data }, { host, say, output, signal: orParentGone(signal) })
      return 0
    }
    if (data !== undefined && !existsSync(data))
      throw new CliError(
        'CLI_INPUT',
        `there is no ${data}; name a table, or a folder of MNIST IDX files`,
      )
    if ((save ?? share) !== undefined) throw usageError('--save and --share need --data TABLE')
    await workOnTraining(worker, { host, say, output, signal: stop })
    if (!output.isJson) output.note(`${counted} updates of this worker have counted`)
    return 0
  },
})

/** The coordinator chooses the ids of tasks and its verdicts. */
function lineText(line: WorkerLine): string {
  if (line.event === 'joined') return `joined as ${line.agent} (${line.security})`
  const { work } = line
  switch (work.kind) {
    case 'task-started':
      return `training for ${work.taskId}`
    case 'task-finished':
      return `${work.taskId} ${work.verdict} after ${work.seconds.toFixed(1)} s`
    case 'update-confirmed':
      return `round ${work.round} has counted this update, as one of ${work.participants}`
    case 'receipt-refused':
      return `a receipt is wrong: ${work.reason}`
    case 'training-ended':
      return 'the training has ended'
  }
}
