// The states of sites and their terms, in the words that people read. Pure.

import type { SiteState } from './methods.ts'
import type { SiteStatus } from './site-status.ts'

const stateWords: Readonly<Record<SiteState['state'], string>> = {
  away: 'is away',
  approval: 'waits for its owner to approve the program',
  busy: 'is busy with another experiment',
  ready: 'is ready',
  joining: 'is joining the training',
  running: 'runs the program',
  restarting: 'starts the program again',
  rejected: 'has rejected the program',
  refused: 'has refused the training',
  failed: 'has failed',
  stopped: 'has stopped, because the training has failed',
  finished: 'has finished',
}

export function stateText({ state, detail }: Pick<SiteState, 'state' | 'detail'>): string {
  return `${stateWords[state]}${detail === undefined ? '' : `: ${detail}`}`
}

export function termFacts({ terms, spent }: SiteStatus): [label: string, value: string][] {
  const { data, budget, isPrivate, fellows } = terms
  const used =
    spent === undefined ? 'an unknown part' : Number.isFinite(spent) ? spent.toFixed(2) : 'all'
  const delta = budget?.delta === undefined ? '' : `, with delta ${budget.delta}`
  return [
    ['data', data],
    [
      'budget',
      budget === undefined
        ? `none, so updates may leave without noise; experiments with noise have spent ${used}`
        : `${used} of epsilon ${budget.epsilon} per ${budget.per} is spent${delta}`,
    ],
    ['secure aggregation', isPrivate ? 'required' : 'as the experiment asks'],
    ...fellows.map((fellow): [string, string] => ['fellow', fellow]),
  ]
}
