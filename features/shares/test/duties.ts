// Shares in the suite of duties (spec/duties.md).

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

const stored = (title: string) => inFile('stored', title)
const returns = stored('stored shares and forwards are back after a kill, in either order')
const rights = stored('a right goes with its key, and neither a name nor a backup brings it back')

export const uses: readonly Use[] = [
  {
    title: 'Shares',
    feature: 'shares',
    duties: {
      ...withoutDuties('A share has no members, and its owner names the peers.'),
      restart: {
        says: 'Stored shares start with the agent, and commands wait for it. Open calls fail.',
        shownBy: returns,
      },
      backup: {
        says: 'Saves the stored shares, with their variables and headers.',
        shownBy: rights,
      },
      restore: { says: 'Stored shares are paused until you resume them.', shownBy: rights },
      second: { says: 'Commands use the running agent.', shownBy: kills },
      health: {
        says: 'Shows each share and who may use it, and why it cannot start or its last connection has failed.',
        shownBy: health,
      },
      removal: {
        says: 'Ends the connections of the peer and their servers, and takes it out of the stored shares.',
        shownBy: inFile(
          'tool-servers',
          'a peer that is removed, or loses its role, in mid-call gets no answer',
        ),
      },
      end: {
        says: 'Deletes the stored shares. Refuses while a command shares something.',
        shownBy: health,
      },
    },
  },
]
