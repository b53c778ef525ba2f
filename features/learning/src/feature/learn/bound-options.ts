// Bounds on what a worker of your own model may send. There are none unless the user sets them.

import { type OptionSpecs, usageError } from '@myelin/command'
import type { ModelPlan } from '../../own-model/model-events.ts'

export const boundOptions = {
  'max-rows': {
    kind: 'text',
    value: 'N',
    describes: 'For your own model: refuse an update that claims more rows.',
  },
  'max-weight': {
    kind: 'text',
    value: 'X',
    describes: 'For your own model: refuse an update that has a larger weight.',
  },
} as const satisfies OptionSpecs

type BoundName = keyof typeof boundOptions
type BoundValues = { readonly [Name in BoundName]?: string | undefined }

export function boundsOf(given: BoundValues): Pick<ModelPlan, 'examplesMax' | 'weightMax'> {
  const [examplesMax, weightMax] = [boundOf('max-rows', given), boundOf('max-weight', given)]
  return { ...(examplesMax && { examplesMax }), ...(weightMax && { weightMax }) }
}

/** Other trainings would ignore a bound. */
export function refuseBounds(given: BoundValues): void {
  const name = Object.keys(boundOptions).find((one) => given[one as BoundName] !== undefined)
  if (name !== undefined) throw usageError(`--${name} needs --model with a .safetensors file`)
}

function boundOf(name: BoundName, given: BoundValues): number | undefined {
  const text = given[name]
  if (text === undefined) return undefined
  if (Number(text) > 0) return Number(text)
  throw usageError(`--${name} ${JSON.stringify(text.slice(0, 40))} is not a number above 0`)
}
