// Bugs in vaults and privacy that would matter, as data (list.ts).

export const plantedVaultBugs = [
  {
    name: 'vault-last-to-come',
    what: 'of two changes with the same time, each copy keeps the one that came last',
    by: {
      test: 'features/vault/test/vault.test.ts',
      title: 'of two changes in the same moment, both copies keep the same one',
    },
  },
  {
    name: 'vault-late-writes-count',
    what: 'what an agent writes after its permission ended counts if it is dated back',
    by: {
      test: 'features/vault/test/vault.test.ts',
      title: 'what an agent writes after its permission ended counts nowhere',
    },
  },
  {
    name: 'vault-false-name',
    what: 'a writer changes an entry outside its prefix by giving its name to a permitted key',
    by: {
      test: 'features/vault/test/liars.test.ts',
      title: 'a member that may write below a prefix cannot touch other entries',
    },
  },
  {
    name: 'vault-sums-anew',
    what: 'what an agent adds replaces what it has added before',
    by: {
      test: 'features/vault/test/vault.test.ts',
      title: 'what several agents add at the same time is all counted, once',
    },
  },
  {
    name: 'vault-withdraws-backup',
    what: 'an agent that withdraws changes also withdraws those that it has lost with an old backup',
    by: {
      test: 'features/vault/test/early.test.ts',
      title: 'an agent withdraws no changes that it has lost with a restored backup',
    },
  },
  {
    name: 'vault-effects-first',
    what: 'a copy shows an answer before the question',
    by: {
      test: 'features/vault/test/merging.fuzz.test.ts',
      title: 'a copy takes a batch only after everything that its writer had seen',
    },
  },
  {
    name: 'vault-early-kept',
    what: 'changes that were dated in the future by a wrong clock are lost when it is right again',
    by: {
      test: 'features/vault/test/early.test.ts',
      title: 'changes that were dated in the future are written again, and counted once',
    },
  },
  {
    name: 'vault-gone-returns',
    what: 'copies take some changes again that others have removed for good, and stay different',
    by: {
      test: 'features/vault/test/clean.test.ts',
      title: 'what is gone stays gone, also when less is old enough the next time',
    },
  },
  {
    name: 'vault-branch-hidden',
    what: 'a writer that continues an old backup keeps its new changes to itself, because their numbers are gone elsewhere',
    by: {
      test: 'features/vault/test/clean.test.ts',
      title: 'what was written after a restored backup arrives, though its numbers are gone',
    },
  },
  {
    name: 'mix-repeats',
    what: 'an attacker sends a packet again, and sees where it goes',
    by: {
      test: 'features/mix/test/mix.test.ts',
      title: 'an agent mixes packets, and refuses those that come again, even after a restart',
    },
  },
  {
    name: 'onion-cells-shrink',
    what: 'the length of a cell tells where on the route it is',
    by: {
      test: 'features/onion/test/onion.test.ts',
      title: 'all cells have one length, and none has anything in common with the one before',
    },
  },
] as const
