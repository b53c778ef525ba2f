// One planted bug in each part that the gate has to guard. A test that `.ci/run` runs must find it (see list.ts).

export const plantedGateBugs = [
  {
    name: 'gate-sessions',
    what: 'a recorded handshake is accepted again',
    by: {
      test: 'packages/session/test/attacks.test.ts',
      title: 'the first message of a handshake is good once, in whatever connection',
    },
  },
  {
    name: 'gate-mail',
    what: 'an old receipt makes the outbox forget mail that never arrived',
    by: {
      test: 'packages/mail/test/mailbox.test.ts',
      title: 'forged receipts, and old ones shown again, are named and change nothing',
    },
  },
  {
    name: 'gate-jobs',
    what: 'a job that always fails is tried for ever',
    by: {
      test: 'features/jobs/test/backends.test.ts',
      title:
        'one agent: a handler that throws is tried again, and its job is then dead until it is retried',
    },
  },
  {
    name: 'gate-clusters',
    what: 'a conditional put overwrites a value that has changed since it was read',
    by: {
      test: 'features/cluster/test/agents/cluster.e2e.test.ts',
      title: 'a value that one agent stores is there for the others at once',
    },
  },
  {
    name: 'gate-command',
    what: 'a command that has failed ends with exit code 0',
    by: {
      test: 'apps/cli/test/cli.e2e.test.ts',
      title: 'a failure is one line with its code, and a stack only on demand',
    },
  },
]
