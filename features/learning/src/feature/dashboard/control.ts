// The control method by which `myelin dashboard` names the folder of a training.

import { isAbsolute } from 'node:path'
import { shellWord } from '@myelin/base'
import { type FeatureControl, parameterFault } from '@myelin/feature'
import { checks } from '@myelin/wire'
import type { RunningTraining } from './shown-trainings.ts'

export interface TrainingMethods {
  /** Adds a training to the dashboard until the agent stops. `view` can be appended to a link of the dashboard. */
  'training-show': { params: { readonly folder: string }; result: { readonly view: string } }
}

interface Call {
  readonly slot: { open(): Promise<RunningTraining> }
}

export const trainingControl: FeatureControl<TrainingMethods, Call> = {
  schemas: { 'training-show': { folder: checks.text(4096) } },
  calls: {
    'training-show': async ({ folder }, { slot }) => {
      if (!isAbsolute(folder)) throw parameterFault('"folder" has to be an absolute path')
      const found = (await slot.open()).shown.add(folder)
      if (found !== undefined) return { view: `/training/${found.id}` }
      throw parameterFault(`there is no training in ${shellWord(folder)}`)
    },
  },
}
