// Shares in the suite of duties (docs/reference/duties.md).

import { type Use, withoutDuties } from '@myelin/fixtures/duties'

const inFile = (name: string, title: string) => ({
  path: `features/shares/test/${name}.e2e.test.ts`,
  title,
})
const kills = inFile(
  'commands',
  'shares and their users outlive a kill of either agent, and no server does',
)
const health = inFile(
  'tool-servers',
  'health shows a server that fails, and a share keeps the feature from ending',
)

export const uses: readonly Use[] = [
  {
    title: 'Shares',
    feature: 'shares',
    duties: {
      ...withoutDuties('A share stores nothing in the home, and its command names the peers.'),
      restart: {
        says: 'The commands wait for the agent, and go on. Open calls fail.',
        shownBy: kills,
      },
      second: { says: 'Commands use the running agent.', shownBy: kills },
      health: {
        says: 'Shows each share, and why its last connection has failed.',
        shownBy: health,
      },
      removal: {
        says: 'Ends the connections of the peer, and their servers.',
        shownBy: inFile(
          'tool-servers',
          'a peer that is removed, or loses its role, in mid-call gets no answer',
        ),
      },
      end: { says: 'Refuses while something is shared.', shownBy: health },
    },
  },
]
