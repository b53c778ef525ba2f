// A server and its clients in this thread, with nothing between them but a function.

import type { Clock } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { type TableModel, tableOfRows } from '@myelin/learning/tables'
import type { InferenceCaller } from '../src/caller.ts'
import { ckksTasks, type ThreadData } from '../src/ckks/tasks.ts'
import { type EncryptedModel, ModelClient } from '../src/client.ts'
import { ModelServer } from '../src/server.ts'
import type { CkksThread } from '../src/thread.ts'

export function inThisThread(data: ThreadData): CkksThread {
  const tasks = ckksTasks(data)
  const run = (task: keyof typeof tasks, input: never) => tasks[task](input)
  return { run: run as CkksThread['run'], [Symbol.asyncDispose]: async () => {} }
}

export function serverOf(model: TableModel, clock: Clock = systemClock): Promise<ModelServer> {
  return ModelServer.open(model, { clock, start: inThisThread })
}

export function clientOf(
  caller: InferenceCaller,
  clock: Clock = systemClock,
): Promise<ModelClient> {
  return ModelClient.open({ caller, clock, timeoutMs: 60_000, signal: undefined }, inThisThread)
}

export async function ask(
  model: EncryptedModel,
  rows: readonly object[],
): Promise<(number | string)[]> {
  const all: (number | string)[] = []
  for await (const { predictions } of model.predict(tableOfRows('rows', rows)))
    all.push(...predictions.map(({ prediction }) => prediction))
  return all
}
