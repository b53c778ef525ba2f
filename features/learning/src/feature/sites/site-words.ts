// The states of sites and their terms, in the words that people read. Pure.

import type { Progress } from './protocol.ts'
import type { PastExperiment } from './site-store.ts'
import type { SiteTerms } from './site-terms.ts'

type State = Progress['state'] | 'away'

const stateWords: Readonly<Record<State, string>> = {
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

export function stateText({
  state,
  detail,
}: { readonly state: State } & Pick<Progress, 'detail'>): string {
  return `${stateWords[state]}${detail === undefined ? '' : `: ${detail}`}`
}

/** An experiment that was stopped here need not have failed elsewhere. */
export function endText({ end }: PastExperiment): string {
  if (end === undefined) return 'was interrupted'
  if (end.state !== 'stopped') return stateText(end)
  return `was stopped${end.detail === undefined ? '' : `: ${end.detail}`}`
}

/** ε does not add up, so this is by how much the experiment has raised the total. */
export function spendingText({ spentBefore, spentAfter }: PastExperiment): string {
  if (spentBefore === undefined || spentAfter === undefined) return 'unknown'
  if (spentAfter <= spentBefore) return 'nothing on the account'
  return `ε ${(spentAfter - spentBefore).toFixed(2)}, to a total of ${spentAfter.toFixed(2)}`
}

export function termFacts({
  terms,
  spent,
}: {
  readonly terms: SiteTerms
  readonly spent?: number
}): [label: string, value: string][] {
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
