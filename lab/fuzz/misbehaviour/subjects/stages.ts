// Ben serves some layers of a model, and two faulty peers claim the same. The agent lists them, and gets changed reports.

import { systemClock as clock } from '@myelin/base/system'
import { registerBytes } from '@myelin/feature'
import type { StageList } from '../../../../features/stages/src/survey.ts'
import { localControl } from '../../../../runtime/daemon/src/control/local-control.ts'
import type { Actor } from '../scene.ts'
import { inTheEnd, type OpenSubject } from '../subject.ts'

/** The programs of stages own this type, and the agent only asks with it. */
export const stageType = 'module-forward-layers-0a1b2c3d-0-9'

const report = {
  model: 'org/tiny',
  origin: null,
  weights: '0123abcd',
  dtype: 'float32',
  device: 'cpu',
  first: 0,
  last: 9,
  layerCount: 30,
  sessions: 1,
  memoryBytes: 1,
  memoryBytesMax: 2,
  load: 0.5,
  tokensPerSecond: 9,
  tokens: 90,
}

export const openStages: OpenSubject = async (scene) => {
  const { ben, insider, outsider } = scene.cast
  const serve = (agent: Actor, claimed: () => unknown) => {
    registerBytes(agent, stageType)
    agent.handle<Uint8Array>(stageType, () => Buffer.from(JSON.stringify(claimed()) ?? ''))
  }
  serve(ben, () => report)
  for (const peer of [insider, outsider]) serve(peer, () => scene.twister.value(report))
  const list = () =>
    localControl({ agent: scene.agent, clock }).call('stage-list' as never, {} as never)
  const check = () =>
    inTheEnd('the list of stages', async () => {
      const { models } = (await list()) as StageList
      const stages = models.flatMap((model) => model.stages)
      if (!stages.some(({ agent, tokens }) => agent === ben.id && tokens === report.tokens))
        throw new Error('the honest stage is missing')
    })
  return { generators: [], start: check, work: list, check }
}
