import { type Use, withoutDuties } from '@myelin/fixtures/duties'

export const uses: readonly Use[] = [
  {
    title: 'Datagrams',
    feature: 'datagrams',
    duties: withoutDuties('Channels and groups depend on sessions, and store nothing.'),
  },
]
