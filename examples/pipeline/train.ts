// Trains a network whose middle layers are on other agents. The pictures and their labels stay here. One of
// the helpers is killed on the way, and a spare one takes its place:
//
//   node --conditions=@myelin/source examples/pipeline/train.ts

import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { createAgent, type NodeAgent } from 'myelin'
import type { AgentId } from 'myelin/identity'
import {
  createNetwork,
  evaluate,
  generateDigits,
  joinWeights,
  localStage,
  RemoteStage,
  SeededRandom,
  type Stage,
  splitWeights,
  trainPipeline,
} from 'myelin/learning'
import { rates, shape } from './plan.ts'

export interface Helper {
  readonly id: AgentId
  readonly process: ChildProcess
}

export async function startHelper(owner: NodeAgent): Promise<Helper> {
  const program = `${import.meta.dirname}/helper.ts`
  const child = spawn(process.execPath, ['--conditions=@myelin/source', program], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  for await (const line of createInterface({ input: child.stdout })) {
    const [id = '', token = ''] = line.split(' ')
    await owner.join(token, { roles: ['model-trainer'] })
    return { id: id as AgentId, process: child }
  }
  throw new Error('the helper has ended before it was ready')
}

/** Returns the accuracy, and how many messages the spare helper got again. */
export async function trainWithHelpers({
  examples = 3_000,
  epochs = 4,
  killAtBatch = 30,
  say = (_text: string): void => {},
} = {}): Promise<{ readonly accuracy: number; readonly replayed: number }> {
  await using owner = await createAgent({ name: 'owner' })
  const helpers: Helper[] = []
  try {
    for (let at = 0; at < 3; at += 1) helpers.push(await startHelper(owner))
    const [first, second, spare] = helpers as [Helper, Helper, Helper]
    let replayed = 0
    const stages = splitWeights(createNetwork(shape, new SeededRandom(1))).map(
      (weights, layer): Stage => {
        if (layer === 0 || layer === shape.length - 2) return localStage(weights, rates)
        return new RemoteStage({
          agent: owner,
          servers: [layer === 1 ? first.id : second.id, spare.id],
          layer,
          weights,
          onReplaced: (event) => {
            replayed = event.replayed
            say(`another helper has layer ${layer}, and gets ${replayed} messages again`)
          },
        })
      },
    )
    const started = { data: generateDigits({ seed: 1, count: examples }), ...rates }
    await trainPipeline({
      ...started,
      stages,
      epochs,
      batchSize: 40,
      random: new SeededRandom(2),
      onBatch: ({ number, loss }) => {
        if (number % 25 === 0) say(`batch ${number}: loss ${loss.toFixed(3)}`)
        if (number !== killAtBatch) return
        say('killing the helper that has layer 1')
        first.process.kill('SIGKILL')
      },
    })
    const network = await joinWeights(shape, stages)
    const { accuracy } = evaluate(network, generateDigits({ seed: 2, count: 1_000 }))
    return { accuracy, replayed }
  } finally {
    for (const helper of helpers) helper.process.kill()
  }
}

if (import.meta.main) {
  const { accuracy } = await trainWithHelpers({ say: console.log })
  console.log(`accuracy ${(100 * accuracy).toFixed(1)} %`)
}
