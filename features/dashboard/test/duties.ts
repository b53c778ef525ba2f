import { type Use, withoutDuties } from '@myelin/fixtures/duties'

export const uses: readonly Use[] = [
  {
    title: 'Dashboard',
    feature: 'dashboard',
    duties: withoutDuties('It shows what the running agent knows, and stores nothing.'),
  },
]
