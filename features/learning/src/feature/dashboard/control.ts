// The control method by which `myelin dashboard` names the folder of a training.

import { isAbsolute } from 'node:path'
import { shellWord } from '@myelin/base'
import { text } from '@myelin/base/check'
import { parameterFault } from '@myelin/feature'
import {
  controlOf,
  type MethodDeclarations,
  type MethodsOf,
  objectOf,
} from '@myelin/feature/methods'
import type { RunningTraining } from './shown-trainings.ts'

interface Call {
  readonly slot: { open(): Promise<RunningTraining> }
}

export const trainingMethods = {
  'training-show': {
    describes:
      'Adds a training to the dashboard until the agent stops. `view` can be appended to a link of the dashboard.',
    params: { folder: text(4096) },
    result: objectOf<{ readonly view: string }>(),
  },
} as const satisfies MethodDeclarations

export type TrainingMethods = MethodsOf<typeof trainingMethods>

export const trainingControl = controlOf<typeof trainingMethods, Call>(trainingMethods, {
  'training-show': async ({ folder }, { slot }) => {
    if (!isAbsolute(folder)) throw parameterFault('"folder" has to be an absolute path')
    const found = (await slot.open()).shown.add(folder)
    if (found !== undefined) return { view: `/training/${found.id}` }
    throw parameterFault(`there is no training in ${shellWord(folder)}`)
  },
})
