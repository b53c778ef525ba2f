// Encrypted inference as a feature of an agent. It is open while a command has the agent serve a model.

import { credentials } from '@myelin/credentials/feature'
import type { Feature } from '@myelin/feature'
import type { InferenceHost } from './commands/serve.ts'
import type { InferenceMethods } from './control.ts'
import type { Serving } from './serving.ts'

interface Shape {
  readonly methods: InferenceMethods
  readonly commandHost: InferenceHost
}

export const inference: Feature<Serving, Record<never, never>, Shape> = {
  name: 'inference',
  needs: [credentials],
  open: async ({ fabric }) => new (await import('./serving.ts')).Serving(fabric),
  control: async () => (await import('./control.ts')).inferenceControl,
  commandGroups: { model: 'Use a model without showing the rows or the weights' },
  commands: {
    'model serve': async () => (await import('./commands/serve.ts')).modelServe(inference),
    'model ask': async () => (await import('./commands/ask.ts')).modelAsk,
  },
}
