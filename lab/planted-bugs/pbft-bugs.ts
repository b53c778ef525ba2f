// Planted bugs of PBFT, which the simulator must find (see list.ts).

const by = { sim: 'pbft', seeds: 1_000 } as const

export const plantedPbftBugs = [
  {
    name: 'pbft-small-quorum',
    what: 'a cluster decides with 2f members, which two groups of liars and honest members can be',
    by,
  },
  {
    name: 'pbft-too-many-liars',
    what: 'one more member lies than the cluster tolerates: no bug, but the simulator must see it',
    by,
  },
  {
    name: 'pbft-view-change-trusted',
    what: 'a liar claims in a view change that another batch was prepared',
    by,
  },
  {
    name: 'pbft-new-view-trusted',
    what: 'a primary begins its view with forged view changes',
    by,
  },
  {
    name: 'pbft-vote-unsaved',
    what: 'a member that was restarted votes again, for another batch',
    by,
  },
  {
    name: 'pbft-prepared-unsaved',
    what: 'a member that was restarted leaves out of a view change what it has committed to',
    by,
  },
  {
    name: 'pbft-view-unsaved',
    what: 'a member that was restarted votes in a view that it has given up',
    by: {
      test: 'packages/consensus/test/pbft/recovery.test.ts',
      title: 'a member that was restarted returns to no view that it has given up',
    },
  },
  {
    name: 'pbft-state-unchecked',
    what: 'a member that lags behind takes whatever state a liar sends',
    by,
  },
  {
    name: 'pbft-digest-unchecked',
    what: 'votes count for a batch although they are for another one',
    by,
  },
  {
    name: 'pbft-request-unsigned',
    what: 'a primary invents requests of others',
    by,
  },
  {
    name: 'pbft-clients-forgotten',
    what: 'a member that got its state from others executes old requests again',
    by,
  },
  {
    name: 'pbft-void-batches',
    what: 'batches take effect that the members before a change have decided after it',
    by,
  },
  {
    name: 'pbft-epochs-mixed',
    what: 'what members have said before a change counts after it, too',
    by: {
      test: 'packages/consensus/test/pbft/members.test.ts',
      title: 'what members have said before a change does not count after it',
    },
  },
  {
    name: 'pbft-one-wish',
    what: 'a single member, which may lie, can change who the members are',
    by: {
      test: 'packages/consensus/test/pbft/members.test.ts',
      title: 'one member alone changes nothing, since it may be the one that lies',
    },
  },
  {
    name: 'pbft-one-witness',
    what: 'a member that lags behind executes what a single other one tells',
    by,
  },
  {
    name: 'pbft-oldest-prepared',
    what: 'a new view repeats what an older view has prepared, and not the latest',
    by: {
      test: 'packages/consensus/test/pbft/recovery.test.ts',
      title: 'a new view repeats what was prepared last, and fills gaps with nothing',
    },
  },
] as const
