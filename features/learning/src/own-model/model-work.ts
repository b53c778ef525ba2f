// A worker for your own model in TypeScript. It does what `myelin.swarm.work` does in Python.

import { MyelinError } from '@myelin/base'
import { is, type OptionRules } from '@myelin/base/options'
import { publicKeyOf } from '@myelin/identity'
import { type Work, workUntilEnd } from '../coordination/work.ts'
import { checkOptions, LearningError } from '../errors.ts'
import { ReceiptChecker } from '../receipts/receipt-checker.ts'
import { ModelTasks } from './model-tasks.ts'
import type { ModelWorkerOptions } from './model-worker-options.ts'
import { UpdateGuard } from './update-guard.ts'
import { piecesVersion, planRevision, startIdBytes, streamVersion } from './worker-versions.ts'

const patienceMsDefault = 3_600_000
const pathFaults = /^(?:TRANSPORT_|SESSION_(?:HANDSHAKE|PROTOCOL|RECORD_OPEN|TIMESTAMP))/
const disclosedCodes: readonly string[] = ['LEARNING_TASK_INVALID', 'LEARNING_WEIGHTS_INVALID']

const modelWorkerRules: OptionRules<ModelWorkerOptions> = {
  isPrivate: is.flag,
  fellows: is.list,
  epsilon: is.number,
  delta: is.number,
  agent: is.object,
  coordinator: is.either(is.text, is.list, is.callback),
  signer: is.object,
  clock: is.object,
  random: is.object,
  logger: is.object,
  signal: is.signal,
  patienceMs: is.number,
  train: is.callback,
  evaluate: is.callback,
  store: is.object,
  onReceipt: is.callback,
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
  const { agent, signer, random, onReceipt, patienceMs = patienceMsDefault } = options
  const publicKey = agent.id === undefined ? signer.publicKey : publicKeyOf(agent.id)
  const receipts = onReceipt && new ReceiptChecker(publicKey, onReceipt)
  const tasks = new ModelTasks(options, guard, receipts)
  const start = random.fill(new Uint8Array(startIdBytes))
  const version = agent.stream === undefined ? piecesVersion : streamVersion
  await workUntilEnd(
    { ...options, patienceMs },
    {
      metadata: Uint8Array.of(version, ...start, planRevision),
      receipts,
      run: (task, { coordinator }) => tasks.run(task, coordinator),
      disclose,
    },
  )
}

function disclose(error: unknown): ReturnType<Work['disclose']> {
  if (!(error instanceof MyelinError)) return { isRefusal: false }
  // What happens on the path, as at a captive portal, must not cost a result.
  if (error.kind === 'recoverable' || pathFaults.test(error.code)) return undefined
  if (!(error instanceof LearningError && disclosedCodes.includes(error.code)))
    return { isRefusal: false }
  return { detail: error.message, isRefusal: error.code === 'LEARNING_TASK_INVALID' }
}
