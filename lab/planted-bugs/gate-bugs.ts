// One planted bug in each part that the gate has to guard. A test that `.ci/run` runs must find it (see list.ts).

export const plantedGateBugs = [
  {
    name: 'gate-sessions',
    what: 'a recorded handshake is accepted again',
    edits: [
      {
        file: 'packages/session/src/handshake/handshake-steps.ts',
        find: "  if (!nonces.accept(hello.nonce)) return failed('SESSION_NONCE_REPEATED')\n",
        replace: '',
      },
    ],
    by: {
      test: 'packages/session/test/attacks.test.ts',
      title: 'the first message of a handshake is good once, in whatever connection',
    },
  },
  {
    name: 'gate-mail',
    what: 'an old receipt makes the outbox forget mail that never arrived',
    edits: [
      {
        file: 'packages/fabric/src/mailbox/recipient.ts',
        find: ' && equalBytes(mark.id, id)',
        replace: '',
      },
    ],
    by: {
      test: 'packages/fabric/test/mailbox.test.ts',
      title: 'forged receipts, and old ones shown again, are named and change nothing',
    },
  },
  {
    name: 'gate-jobs',
    what: 'a job that always fails is tried for ever',
    edits: [
      {
        file: 'features/jobs/src/keeper/job-states.ts',
        find: 'entry.attempt += 1',
        replace: 'entry.attempt = 1',
      },
    ],
    by: {
      test: 'features/jobs/test/backends.test.ts',
      title:
        'one agent: a handler that throws is tried again, and its job is then dead until it is retried',
    },
  },
  {
    name: 'gate-clusters',
    what: 'a conditional put overwrites a value that has changed since it was read',
    edits: [
      {
        file: 'packages/consensus/src/store/coordination-store.ts',
        find: 'expected !== undefined && expected !== revision',
        replace: 'expected !== undefined && expected > revision',
      },
    ],
    by: {
      test: 'features/cluster/test/agents/cluster.e2e.test.ts',
      title: 'a value that one agent stores is there for the others at once',
    },
  },
  {
    name: 'gate-command',
    what: 'a command that has failed ends with exit code 0',
    edits: [
      {
        file: 'apps/cli/src/process.ts',
        find: 'process.exitCode = await runCli(',
        replace: 'await runCli(',
      },
    ],
    by: {
      test: 'apps/cli/test/cli.e2e.test.ts',
      title: 'a failure is one line with its code, and a stack only on demand',
    },
  },
]
