// Encrypted inference in the suite of duties (spec/duties.md).

import { type Use, withoutDuties } from '@myelin/fixtures/duties'

const inAgents = {
  path: 'features/inference/test/agents.e2e.test.ts',
  title: 'health shows the clients, a removed peer loses its keys, and a served model is not ended',
}

export const uses: readonly Use[] = [
  {
    title: 'Encrypted inference',
    feature: 'inference',
    duties: {
      ...withoutDuties('It stores nothing, and has no members.'),
      restart: {
        says: 'Run `myelin model serve` again. Clients wait for it, and send their keys again.',
        shownBy: {
          path: 'features/inference/test/liars.test.ts',
          title: 'a client goes on when its server restarts, but not with another model',
        },
      },
      second: {
        says: 'Commands use the running agent. A second model is refused.',
        shownBy: {
          path: 'features/inference/test/commands.e2e.test.ts',
          title: 'a model with squares is trained, served and asked',
        },
      },
      health: {
        says: 'Shows the clients, and warns if there is room for no more.',
        shownBy: inAgents,
      },
      removal: { says: 'Deletes the keys of the peer.', shownBy: inAgents },
      end: { says: 'Refuses while a model is served.', shownBy: inAgents },
    },
  },
]
