import { type Use, withoutDuties } from '@myelin/fixtures/duties'

export const uses: readonly Use[] = [
  {
    title: 'List of stages',
    feature: 'stages',
    duties: withoutDuties('It shows what the stages report, and stores nothing.'),
  },
]
