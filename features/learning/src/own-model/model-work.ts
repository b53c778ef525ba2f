// A worker for your own model in TypeScript. It does what `myelin.swarm.work` does in Python.

import { MyelinError } from '@myelin/base'
import { is, type OptionRules } from '@myelin/base/options'
import { workLoop } from '@myelin/fabric'
import { checkOptions, LearningError } from '../errors.ts'
import { farewellKind } from '../rounds/farewell.ts'
import { ModelTasks } from './model-tasks.ts'
import type { ModelWorkerOptions } from './model-worker-options.ts'
import { UpdateGuard } from './update-guard.ts'
import { piecesVersion, planRevision, startIdBytes, streamVersion } from './worker-versions.ts'

const patienceMsDefault = 3_600_000
const pathFaults = /^(?:TRANSPORT_|SESSION_(?:HANDSHAKE|PROTOCOL|RECORD_OPEN|TIMESTAMP))/
const toldCodes: readonly string[] = ['LEARNING_TASK_INVALID', 'LEARNING_WEIGHTS_INVALID']

const modelWorkerRules: OptionRules<ModelWorkerOptions> = {
  isPrivate: is.flag,
  fellows: is.list,
  epsilon: is.number,
  delta: is.number,
  agent: is.object,
  coordinator: is.text,
  signer: is.object,
  clock: is.object,
  random: is.object,
  logger: is.object,
  signal: is.signal,
  patienceMs: is.number,
  train: is.callback,
  evaluate: is.callback,
  store: is.object,
}

/**
 * Works for a coordinator of your own model until the training ends or the signal aborts, with masks and noise where
 * the training has them. Rejects if the training fails, an update or a task is refused, a function of yours throws,
 * or the coordinator stays away.
 */
export async function runModelWorker(options: ModelWorkerOptions): Promise<void> {
  checkOptions('runModelWorker', options, modelWorkerRules)
  const onNote = (note: string) => options.logger.log('warn', 'update-unusable', { note })
  using guard = await UpdateGuard.open({ ...options, onNote })
  const over = new AbortController()
  let failure: { readonly error: unknown } | undefined
  const giveUp = (error: unknown) => {
    failure = { error }
    over.abort()
  }
  const tasks = new ModelTasks(options, guard)
  const { agent, random, patienceMs = patienceMsDefault } = options
  const start = random.fill(new Uint8Array(startIdBytes))
  const version = agent.stream === undefined ? piecesVersion : streamVersion
  await workLoop({
    ...options,
    signal: AbortSignal.any([options.signal, over.signal]),
    metadata: Uint8Array.of(version, ...start, planRevision),
    onAway: (awayMs) => {
      const message = `the coordinator has been away for ${patienceMs / 1000} s`
      if (awayMs >= patienceMs) giveUp(new LearningError('LEARNING_SWARM_FAILED', message))
    },
    work: async (task, { coordinator }) => {
      if (task.kind === farewellKind) return over.abort()
      try {
        await tasks.run(task, coordinator)
      } catch (error) {
        if (isPassing(error)) throw error
        // The text of another error stays here, since it may quote the data.
        const isOurs = error instanceof LearningError && toldCodes.includes(error.code)
        const detail = isOurs ? error.message.slice(0, 400) : undefined
        const isRefusal = isOurs && error.code === 'LEARNING_TASK_INVALID'
        const status = {
          state: 'failed',
          taskId: task.taskId,
          ...(detail && { detail }),
          ...(isRefusal && { metrics: { isRefusal: 1 } }),
        } as const
        await agent.send(coordinator, 'status-update', status).catch(() => {})
        giveUp(error)
      }
    },
  })
  if (failure !== undefined) throw failure.error
}

/** What happens on the path, as at a captive portal, must not cost a result. */
function isPassing(error: unknown): boolean {
  if (!(error instanceof MyelinError)) return false
  return error.kind === 'recoverable' || pathFaults.test(error.code)
}
