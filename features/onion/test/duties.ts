// Onion routes in the suite of duties (spec/duties.md).

import assert from 'node:assert/strict'
import { utf8Encode } from '@myelin/base'
import { type Machine, type Scene, type Use, until } from '@myelin/fixtures/duties'
import { patientMs } from '@myelin/testkit'

async function hidden(at: Machine): Promise<readonly string[]> {
  return (await at.call('onion-status', {})).peers.map(({ agent }) => agent)
}

async function work(at: Machine, word: string, { last }: Scene): Promise<void> {
  assert.ok((await hidden(at)).includes(last.id), `${at.name} does not hide ${last.name}`)
  const message = { to: last.id, type: 'echo', payload: utf8Encode(word) }
  const { payload } = await at.call('request', {
    ...message,
    path: 'circuit',
    timeoutMs: patientMs(10_000),
  })
  assert.deepEqual(payload, message.payload)
}

export const uses: readonly Use[] = [
  {
    title: 'Onion routes',
    feature: 'onion',
    play: {
      scene: 'mesh',
      prepare: ({ all }) => {
        for (const { settings } of all) settings['onion.hops'] = 2
      },
      begin: ({ ann, bob, last }) =>
        Promise.all(
          [ann, bob].map((at) =>
            until(() => at.call('onion-hide', { agent: last.id, isHidden: true })),
          ),
        ),
      work,
    },
    duties: {
      restart: { says: 'Hidden peers stay hidden, on new routes.' },
      second: {
        says: 'Commands use the running agent.',
        command: ['onion', 'status'],
        prints: /eva/,
      },
      health: { says: 'Shows hidden peers for which no route is left.', check: 'routes' },
      backup: { says: 'Saves which peers are hidden.' },
      restore: { says: 'Peers that were hidden at the backup stay hidden.', outcome: 'goes on' },
      members: {
        doesNotApply: 'Routes have no members of their own; they take those of the mesh.',
      },
      removal: {
        says: 'Cuts the routes through the peer, and forgets that it was hidden.',
        ends: 'onion hiding',
        // Bob stays hidden, so that the end has something to delete.
        give: ({ ann, bob }) =>
          until(() => ann.call('onion-hide', { agent: bob.id, isHidden: true })),
        hasPart: async ({ ann, last }) => (await hidden(ann)).includes(last.id),
      },
      end: {
        says: 'Hides no peer any more.',
      },
    },
  },
]
