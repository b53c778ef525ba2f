// myelin swarm work: runs one worker of a training as one process.

import { type DefineCommand, defineCommand, printableReason } from '@myelin/command'
import type { TrainingHost } from '../../host.ts'
import { choiceText, type EngineLine, type WorkerLine } from '../../swarm/events.ts'
import { orParentGone } from '../../swarm/parent.ts'
import { workerOptions, workOnTraining } from '../../swarm/work-on-training.ts'

const define: DefineCommand<TrainingHost> = defineCommand

export const swarmWork = define({
  name: 'swarm work',
  summary: 'Run a worker: take tasks from a coordinator, train and report.',
  details: [
    'Joins with a token of the coordinator and works until you stop it. If the connection is lost, it reconnects.',
    'If there are several coordinators, pass a token of each, with spaces or line breaks between them.',
  ],
  options: {
    token: {
      kind: 'text',
      value: 'TOKEN',
      describes: 'Join token, or - to read it from the standard input.',
    },
    ...workerOptions,
    gpu: {
      kind: 'flag',
      describes:
        'With two servers, compute proofs on a GPU if it is measured to be faster. Secret shares reach its memory.',
    },
    reverse: {
      kind: 'flag',
      describes: 'Send reversed updates, to see what the training withstands.',
    },
  },
  examples: ['myelin swarm work --token -', 'myelin swarm work --discovery mdns'],
  run: async ({ host, options, output, signal }) => {
    const say = (line: WorkerLine | EngineLine) =>
      output.record(line, () => printableReason(lineText(line)))
    using gpu = options.gpu ? await gpuTelling(say) : undefined
    await workOnTraining(options, { host, say, output, gpu, signal: orParentGone(signal) })
    return 0
  },
})

async function gpuTelling(say: (line: EngineLine) => void) {
  const [{ systemClock }, { Prio3Gpu }] = await Promise.all([
    import('@myelin/base/system'),
    import('../../../index.ts'),
  ])
  return new Prio3Gpu({
    clock: systemClock,
    onChoice: (choice) => say({ event: 'engine', ...choice }),
  })
}

/** The coordinator chooses the ids of tasks and its verdicts. */
function lineText(line: WorkerLine | EngineLine): string {
  if (line.event === 'joined')
    return `joined as ${line.agent} in ${line.handshakeMs.toFixed(1)} ms (${line.security})`
  if (line.event === 'engine') return `this worker ${choiceText(line)}`
  if (line.work.kind === 'update-confirmed')
    return `round ${line.work.round} counted this update, as one of ${line.work.participants}`
  if (line.work.kind === 'receipt-refused') return `a receipt is wrong: ${line.work.reason}`
  if (line.work.kind === 'training-ended') return 'the training has ended'
  if (line.work.kind === 'task-started') return `task ${line.work.taskId}`
  return `task ${line.work.taskId} ${line.work.verdict} after ${line.work.seconds.toFixed(2)} s`
}
