// Planted bugs of the store of a cluster, which the simulator must find (see list.ts).

const by = { sim: 'coordination', seeds: 1_000 } as const

export const plantedStoreBugs = [
  {
    name: 'store-vote-forged',
    what: 'a member votes in the names of the others',
    by,
  },
  {
    name: 'store-voters-chosen',
    what: 'a proposer chooses who votes',
    by,
  },
  {
    name: 'store-unlock-by-anyone',
    what: 'a member releases the lock of another',
    by,
  },
  {
    name: 'store-time-of-one',
    what: 'the word of one member ends locks and votes',
    by,
  },
  {
    name: 'store-end-needs-all',
    what: 'a member that stays silent keeps locks from ending',
    by,
  },
  {
    name: 'store-lock-for-ever',
    what: 'a member takes a lock that never ends',
    by,
  },
  {
    name: 'store-forged-before-change-over',
    what: 'a member forges commands before the others have shown their version',
    by,
  },
]
