// Bugs in what an agent believes, tells and stores, which the misbehaving peers must find.

import type { PlantedBug } from './list.ts'

export const plantedLieBugs: readonly PlantedBug[] = [
  {
    name: 'lies-state-believed',
    what: 'a plain member moves another into a group of its own',
    by: { finding: 'group' },
  },
  {
    name: 'lies-offer-opened',
    what: 'a vault that a peer has offered is opened by its name',
    // One offer of this name is joined, and several make the name ambiguous.
    by: { finding: /"later" (?:was joined by its name|can mean \d+ vaults)/ },
  },
  {
    name: 'lies-grant-taken',
    what: 'a member of a cluster changes the grants of another',
    by: { finding: 'a grant was forged' },
  },
  {
    name: 'lies-vote-counted',
    what: 'a member of a cluster votes in the names of the others',
    by: { finding: 'a vote was forged' },
  },
  {
    name: 'lies-stranger-counts',
    what: 'the roster of an owner who was never accepted counts',
    by: { finding: 'of a stranger' },
  },
  {
    name: 'lies-task-too-long',
    what: 'a task is stored that no roster can hold',
    by: { finding: 'roster' },
  },
  {
    name: 'lies-door-publishes',
    what: 'a program that is limited to one peer publishes to all',
    by: { finding: 'of a limited program' },
  },
  {
    name: 'lies-removed-joins',
    what: 'a program at the door joins an agent that was removed',
    by: { finding: 'the trust store has changed' },
  },
  {
    name: 'lies-domain-hears',
    what: 'a dark domain that was called gets publications and broadcasts',
    by: { finding: 'shop was sent' },
  },
  {
    name: 'lies-deep-json',
    what: 'JSON of any depth is taken',
    by: { finding: 'stack' },
  },
  {
    name: 'lies-worker-obeys',
    what: 'a private worker takes any peer for its coordinator',
    by: { finding: 'a worker obeys' },
  },
  {
    name: 'lies-training-not-finite',
    what: 'one worker makes the weights of a model NaN',
    // The final model is "not finite", or a worker refuses an earlier one with `model_not_finite`.
    by: { finding: /numbers that are not finite|model_not_finite/, training: 'own-model' },
  },
  {
    name: 'lies-training-rule-ignored',
    what: 'one worker moves a model in spite of a robust rule',
    by: { finding: 'has moved the model', training: 'own-model' },
  },
]
