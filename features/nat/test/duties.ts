import { type Use, withoutDuties } from '@myelin/fixtures/duties'

export const uses: readonly Use[] = [
  {
    title: 'NAT traversal',
    feature: 'nat',
    duties: {
      ...withoutDuties('It is a way to connect, and stores nothing.'),
      health: {
        says: '`doctor` and `explain` say how a peer is reached.',
        shownBy: {
          path: 'apps/cli/test/nat.e2e.test.ts',
          title: 'two agents behind routers get a direct session, and explain and doctor say how',
        },
      },
    },
  },
]
