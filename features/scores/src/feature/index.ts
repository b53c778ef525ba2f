// Proofs about a hidden model as a feature of an agent.

import { type Feature, forwardTo } from '@myelin/feature'
import { allowancesName, cacheName, callType, keyName, modelName } from '../names.ts'
import type { ScoreMethods } from './control.ts'
import type { AgentScores, Scores } from './open.ts'

export interface ScoreMembers {
  /** Zero-knowledge proofs that a hidden model reaches a score (docs/guides/model-proofs.md). */
  readonly scores: AgentScores
}

interface Shape {
  readonly attached: { readonly members: ScoreMembers }
  readonly methods: ScoreMethods
}

export const scores: Feature<Scores, Record<never, never>, Shape> = {
  name: 'scores',
  partKind: 'allowance',
  messageTypes: [callType],
  stores: [
    { path: modelName, writers: 'one', save: 'copy', restore: 'goes on' },
    { path: keyName, opensFeature: false, writers: 'several', save: 'copy', restore: 'goes on' },
    { path: allowancesName, writers: 'one', save: 'never', restore: 'starts anew' },
    { path: cacheName, opensFeature: false, writers: 'one', save: 'never', restore: 'starts anew' },
  ],
  restore: ({ names }) =>
    names.includes(modelName)
      ? [
          'The commitment to the model is the same, but no peer may challenge it until you run "myelin model allow" again.',
        ]
      : [],
  attach: (_host, slot) => ({
    members: { scores: forwardTo(slot, ['allow', 'challenge', 'commit', 'commitment']) },
  }),
  open: async (host) => (await import('./open.ts')).openScores(host),
  control: async () => (await import('./control.ts')).scoreControl,
  commands: {
    'model commit': async () => (await import('./commands/own-model.ts')).modelCommit,
    'model allow': async () => (await import('./commands/own-model.ts')).modelAllow,
    'model commitment': async () => (await import('./commands/own-model.ts')).modelCommitment,
    'model challenge': async () => (await import('./commands/challenge.ts')).modelChallenge,
  },
}
