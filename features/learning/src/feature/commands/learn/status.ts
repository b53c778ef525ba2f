// myelin learn status: shows a training while it runs, and after it.

import { setTimeout as sleep } from 'node:timers/promises'
import { defineCommand, liveBlock } from '@myelin/command'
import {
  readRecord,
  stateOf,
  trainingHome,
  trainingHomeOption,
} from '../../learn/training-record.ts'
import { trainingLines } from '../../learn/training-view.ts'

const watchMs = 500

export const learnStatus = defineCommand({
  name: 'learn status',
  summary: 'Show a training: its workers, and how good it has become.',
  details: ['Works in any terminal of the machine on which "myelin learn start" runs or has run.'],
  options: {
    ...trainingHomeOption,
    watch: { kind: 'flag', short: 'w', describes: 'Go on showing it until it ends.' },
  },
  examples: ['myelin learn status', 'myelin learn status --watch'],
  run: async ({ options, output, signal }) => {
    const home = options.home ?? trainingHome
    let record = await readRecord(home)
    if (options.watch && !output.isJson) {
      const block = process.stderr.isTTY === true ? liveBlock(process.stderr) : undefined
      const isOver = () => ['ended', 'stopped'].includes(stateOf(record))
      while (!isOver() && !signal.aborted) {
        block?.draw(trainingLines(record, home, process.stderr.columns))
        await sleep(watchMs, undefined, { signal }).catch(() => {})
        record = await readRecord(home)
      }
      block?.end()
    }
    const { results, rounds, workers, epsilon, warnings, siteStates, startedMs, updatedMs } = record
    const document = {
      state: stateOf(record),
      rounds,
      results,
      workers,
      ...(epsilon !== undefined && { epsilon }),
      ...(warnings && { warnings }),
      ...(siteStates && { siteStates }),
      ...(record.failure !== undefined && { failure: record.failure }),
      startedMs,
      updatedMs,
    }
    output.result(document, () => trainingLines(record, home, output.columns))
    return 0
  },
})
