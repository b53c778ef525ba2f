// Lets an agent compute layers for others. The messages are those of layer data: `weight-sync` gives it a
// layer, or asks for the weights if it has none in it; `forward-data` and `backward-data` pass examples and
// gradients. Which of them a peer may send depends on its capabilities, and they can be limited to layers.
// The answer to a new layer has the learning rate as its only bias.

import type { Result } from '@myelin/base'
import { is } from '@myelin/base/options'
import { type Agent, type Received, Refusal, reply } from '@myelin/fabric'
import { parseAgentId } from '@myelin/identity'
import type { BackwardData, ForwardData, WeightSync } from '@myelin/wire'
import { checkOptions, demand } from '../errors.ts'
import { stagesServedMax } from '../limits.ts'
import {
  checkStageOptions,
  DenseStage,
  describeStageFault,
  type StageFault,
  type StageOptions,
} from './dense-stage.ts'

const none = new Float32Array(0)

/** Options of `serveStages`. */
export interface ServeStagesOptions extends StageOptions {
  /** The ids of the agents that may have layers computed. By default, all whose roles permit it may. */
  readonly owners?: readonly string[]
}

/** Serves layers until it is disposed. Each peer has its own, which are lost when the agent ends. */
export function serveStages(agent: Pick<Agent, 'handle'>, options: ServeStagesOptions): Disposable {
  checkOptions('serveStages', options, {
    learningRate: is.number,
    owners: is.list,
    parts: is.number,
  })
  checkStageOptions(options)
  const { owners } = options
  const areIds =
    owners === undefined || (Array.isArray(owners) && owners.every((one) => parseAgentId(one).ok))
  demand(areIds, 'LEARNING_OPTION_INVALID', 'owners must be a list of agent ids')
  const taken = <Value>(result: Result<Value, StageFault>): Value => {
    if (result.ok) return result.value
    throw new Refusal(`the layer data cannot be used: ${describeStageFault(result.fault, options)}`)
  }
  const stages = new Map<string, DenseStage>()
  const keyOf = (from: string, layer: number): string => {
    if (owners?.includes(from) === false)
      throw new Refusal('this agent computes layers only for its owners')
    return `${from} ${layer}`
  }
  const stageOf = (from: string, layer: number): DenseStage => {
    const stage = stages.get(keyOf(from, layer))
    if (stage === undefined)
      throw new Refusal(`layer ${layer} has no weights here, as after a restart; send weight-sync`)
    return stage
  }
  const handlers = new DisposableStack()
  handlers.use(
    agent.handle('weight-sync', ({ payload, from }: Received<WeightSync>) => {
      const { layer, weights, biases } = payload
      if (weights.length === 0)
        return reply('weight-sync', { layer, ...taken(stageOf(from, layer).weights()) })
      const key = keyOf(from, layer)
      if (!stages.has(key) && stages.size >= stagesServedMax)
        throw new Refusal('this agent has no room for more layers')
      stages.set(key, taken(DenseStage.from({ weights, biases }, options)))
      return reply('weight-sync', {
        layer,
        weights: none,
        biases: Float32Array.of(options.learningRate),
      })
    }),
  )
  handlers.use(
    agent.handle('forward-data', ({ payload, from }: Received<ForwardData>) => {
      const { layer, values } = payload
      return reply('forward-data', { layer, values: taken(stageOf(from, layer).forward(values)) })
    }),
  )
  handlers.use(
    agent.handle('backward-data', ({ payload, from }: Received<BackwardData>) => {
      const { layer, gradients } = payload
      const below = taken(stageOf(from, layer).backward(gradients))
      return reply('backward-data', { layer, gradients: below })
    }),
  )
  return handlers
}
