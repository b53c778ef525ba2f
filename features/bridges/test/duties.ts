import { type Use, withoutDuties } from '@myelin/fixtures/duties'

export const uses: readonly Use[] = [
  {
    title: 'Bridges',
    feature: 'bridges',
    duties: withoutDuties(
      'A bridge is an agent of its own, whose health shows its connection. It stores nothing but mail.',
    ),
  },
]
