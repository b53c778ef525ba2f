// Planted bugs of the DAG, which the simulator must find (see list.ts).

const rounds = 'packages/consensus/test/dag/rounds.test.ts'
const by = { sim: 'dag', seeds: 1_000 } as const

export const plantedDagBugs = [
  {
    name: 'dag-small-quorum',
    what: 'a name is given with the votes of one member too few',
    by,
  },
  {
    name: 'dag-too-many-liars',
    what: 'one more member lies than the DAG tolerates: no bug, but the simulator must see it',
    by,
  },
  {
    name: 'dag-vote-unsaved',
    what: 'a member that was restarted votes again, for another claim',
    by,
  },
  {
    name: 'dag-repeated-early',
    what: 'a member repeats votes that are not on its disk yet, and votes differently after a crash',
    by,
  },
  {
    name: 'dag-lock-unsaved',
    what: 'a member that was restarted forgets to which claim it has committed',
    by: {
      test: rounds,
      title: 'a member stays with the claim to which it has committed, also after a restart',
    },
  },
  {
    name: 'dag-committed-late',
    what: 'a member commits to a claim after it has preferred another one',
    by: {
      test: rounds,
      title: 'a member commits to nothing in a round that it has left',
    },
  },
  {
    name: 'dag-commitment-ignored',
    what: 'a member that has committed to a claim prefers another one in the next round',
    by: {
      test: rounds,
      title: 'a member stays with the claim to which it has committed, also after a restart',
    },
  },
  {
    name: 'dag-breaker-obeyed',
    what: 'a member follows the one that breaks the tie, although it has committed to another claim',
    by: {
      test: rounds,
      title: 'a member stays with the claim to which it has committed, also after a restart',
    },
  },
  {
    name: 'dag-proof-trusted',
    what: 'a liar claims that a quorum prefers something else',
    by: {
      test: rounds,
      title: 'a member commits to nothing in a round that it has left',
    },
  },
  {
    name: 'dag-certificate-trusted',
    what: 'a member takes a claim for decided because another one says so',
    by,
  },
  {
    name: 'dag-overspent',
    what: 'members let a budget be spent beyond its total',
    by,
  },
  {
    name: 'dag-outcome-guessed',
    what: 'an agent that was away is told that it has not spent what it has spent',
    by: {
      test: 'packages/consensus/test/dag/claims.test.ts',
      title:
        'a member that is cut off learns later that it has spent, though others have spent since',
    },
  },
  {
    name: 'dag-never-asked',
    what: 'a claim that got lost on its way to some members is never decided',
    by,
  },
  {
    name: 'dag-one-threshold',
    what: 'members that ask samples change their mind for a clear majority only, and never agree',
    by,
  },
  {
    name: 'dag-double-claims',
    what: 'an author that claims one thing twice is not found out',
    by: {
      test: 'packages/consensus/test/dag/liars.test.ts',
      title: 'two vertices with one number, or for one place, prove that their author lies',
    },
  },
] as const
