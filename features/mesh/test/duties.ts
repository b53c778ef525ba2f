import { type Use, withoutDuties } from '@myelin/fixtures/duties'

export const uses: readonly Use[] = [
  {
    title: 'Mesh',
    feature: 'mesh',
    duties: {
      ...withoutDuties('It stores nothing of its own, and follows the trust store.'),
      health: {
        says: 'A member with a bounded view reports that it has no neighbour.',
        shownBy: {
          path: 'runtime/node/test/mesh/bounded-mesh.test.ts',
          title:
            'what a bounded view cannot do is refused, and a member with another view is reported',
        },
      },
    },
  },
]
