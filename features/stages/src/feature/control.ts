// The control method behind `myelin stage list`.

import type { CallBasics } from '@myelin/feature'
import {
  controlOf,
  type MethodDeclarations,
  type MethodsOf,
  objectOf,
} from '@myelin/feature/methods'
import type { StageList, Survey } from '../survey.ts'

const stageMethods = {
  'stage-list': {
    describes: 'Lists who serves which layers of language models, as the stages report it.',
    params: {},
    result: objectOf<StageList>(),
  },
} as const satisfies MethodDeclarations

export type StageMethods = MethodsOf<typeof stageMethods>

type StageCall = CallBasics & { readonly slot: { open(): Promise<Survey> } }

export const stageControl = controlOf<typeof stageMethods, StageCall>(stageMethods, {
  async 'stage-list'(_, call) {
    const survey = await call.slot.open()
    return await survey.ask(call, await survey.search(call))
  },
})
