// Leaks that the test for leaks has to find (see list.ts).

const by = {
  test: 'runtime/node/test/hiding/leaks.test.ts',
  title: 'beside all carriers and through all restarts, no third party gets what is hidden',
}

export const plantedHidingBugs = [
  { name: 'leak-domain-id', what: 'a relay is asked about an onion service', by },
  { name: 'leak-strict-sender', what: 'a relay gets mail for a strict recipient by name', by },
  { name: 'leak-site-code', what: 'strangers get the record with the code of a site', by },
  { name: 'leak-direct-dial', what: 'a hidden peer is called at an address of its own', by },
  { name: 'leak-missing-link', what: 'the topology lacks the link of a hidden pair', by },
] as const
