// The list of stages as a feature of an agent. It opens for `myelin stage list` and for the dashboard.

import type { AllDuties, Feature } from '@myelin/feature'
import { shares } from '@myelin/shares/feature'
import type { Survey } from '../survey.ts'
import type { StageMethods } from './control.ts'
import type { StagesDaemon } from './stages-view.ts'

interface Shape {
  readonly methods: StageMethods
  readonly daemon: StagesDaemon
  readonly service: StagesDaemon & AsyncDisposable
}

export const stages: Feature<Survey & AllDuties, Record<never, never>, Shape> = {
  name: 'stages',
  needs: [shares],
  open: async (host) => (await import('./open-survey.ts')).openSurvey(host),
  serve: async ({ daemon: { openControl } }) => ({
    openControl,
    [Symbol.asyncDispose]: async () => {},
  }),
  control: async () => (await import('./control.ts')).stageControl,
  dashboardView: {
    title: 'Stages',
    isWanted: ({ fabric, use }) =>
      use(shares).running !== undefined ||
      fabric.sessionsByPeer().size > 0 ||
      fabric.handledTypes.some((type) => type.startsWith('module-')),
    open: async (survey, host, daemon) =>
      (await import('./stages-view.ts')).stagesView(
        survey,
        host,
        daemon,
        () => host.use(shares).running?.shares.stages,
      ),
  },
  commandGroups: { stage: 'Serve a language model over several machines' },
  commands: { 'stage list': async () => (await import('./stage-list.ts')).stageList },
}
