// Groups stages by their model, and finds the layers that none of them serves. Pure.

import type { AgentId } from '@myelin/identity'
import { type Layers, layersText, type StageReport, type StageType } from './stage-report.ts'

export interface Named {
  readonly agent: AgentId
  /** Empty if the agent has no name, or one that could mislead. */
  readonly name: string
}

export type FoundStage = Named & StageType
export type ServingStage = FoundStage & StageReport

export interface SplitModel extends Pick<ServingStage, 'model' | 'configuration' | 'layerCount'> {
  readonly missingLayers: readonly Layers[]
  /** In the order of their layers. */
  readonly stages: readonly ServingStage[]
}

/**
 * A fine-tuned model has the configuration of its base, so the names have to agree too. Their owners
 * do not count, because a folder has none. A caller never mixes types or commits, so neither does this.
 */
export function modelsOf(all: readonly ServingStage[]): SplitModel[] {
  const keyOf = ({ model, configuration, layerCount, dtype }: ServingStage) =>
    `${model.split('/').at(-1)} ${configuration} ${layerCount} ${dtype}`
  const ordered = all.toSorted((one, other) => one.first - other.first || one.last - other.last)
  return [...Map.groupBy(ordered, keyOf)]
    .sort(([one], [other]) => one.localeCompare(other, 'en'))
    .flatMap(([, stages]) => byOrigin(stages))
    .map((stages) => {
      const { model, configuration, layerCount } = stages[0] as ServingStage
      return { model, configuration, layerCount, missingLayers: gaps(stages, layerCount), stages }
    })
}

/** A folder can hold any commit, so its stage counts for each. */
function byOrigin(stages: readonly ServingStage[]): (readonly ServingStage[])[] {
  const origins = new Set(stages.flatMap(({ origin }) => origin ?? []))
  if (origins.size === 0) return [stages]
  return [...origins].sort().map((one) => stages.filter(({ origin }) => (origin ?? one) === one))
}

/** Says in one sentence whether the model is whole. */
export function coverageText({ layerCount, missingLayers }: SplitModel): string {
  if (missingLayers.length === 0) return `All ${layerCount} layers are served.`
  return `No stage serves these of its ${layerCount} layers: ${missingLayers.map(layersText).join(', ')}.`
}

function gaps(ordered: readonly Layers[], layerCount: number): Layers[] {
  const missing: Layers[] = []
  let next = 0
  for (const { first, last } of [...ordered, { first: layerCount, last: layerCount }]) {
    if (first > next) missing.push({ first: next, last: first - 1 })
    next = Math.max(next, last + 1)
  }
  return missing
}
