// Bundles and BitChat in the suite of duties (spec/duties.md).

import assert from 'node:assert/strict'
import { utf8Encode } from '@myelin/base'
import type { Play, Use } from '@myelin/fixtures/duties'
import { freeArea, loopback } from '@myelin/fixtures/radios/radio-scene'
import { createAgentForTask } from '@myelin/node'

const endpointOf = (word: string) => `dtn://far-away/${word}`

const stored: Pick<Play, 'work' | 'read'> = {
  work: (at, word) => at.call('bundle-send', { to: endpointOf(word), payload: utf8Encode(word) }),
  read: async (at) =>
    (await at.call('bundles', {})).bundles.map(
      ({ destination }) => destination.split('/').at(-1) ?? '',
    ),
}

const duties: Use['duties'] = {
  restart: { says: 'Keeps the bundles that wait.' },
  second: {
    says: 'Commands use the running agent. A program is refused.',
    command: ['bundle', 'list'],
    prints: /first/,
    program: async ({ ann }) => {
      await using _agent = await createAgentForTask({ home: ann.home, dtn: { isOn: true } })
    },
    refusal: /bundles.*another process|another process.*bundles/,
  },
  health: {
    says: 'Shows a store that is full.',
    check: 'store',
    cause: async ({ ann }) => {
      const limit = (bundles: number) => {
        ann.settings['dtn.bundlesMax'] = bundles
        ann.configure()
      }
      limit(1)
      return () => limit(1000)
    },
  },
  backup: { says: 'Saves the bundles that wait.' },
  restore: { says: 'Carries the saved bundles on.', outcome: 'goes on' },
  members: { doesNotApply: 'Any node in reach may carry bundles.' },
  removal: {
    says: 'Drops the bundles that wait for the peer.',
    ends: 'bundles',
    give: ({ ann, last }) =>
      ann.call('bundle-send', { to: `dtn://${last.id}/box`, payload: utf8Encode('late') }),
    hasPart: async ({ ann, last }) =>
      (await ann.call('bundles', {})).bundles.some(({ destination }) =>
        destination.includes(last.id),
      ),
  },
  end: { says: 'Deletes the bundles that wait.' },
}

export const uses: readonly Use[] = [
  {
    title: 'Bundles',
    feature: 'bundles',
    play: {
      scene: 'four',
      prepare: ({ ann, bob }) => {
        for (const { settings } of [ann, bob]) settings['dtn.isOn'] = true
      },
      ...stored,
    },
    duties,
  },
  {
    title: 'BitChat',
    feature: 'bundles',
    play: {
      scene: 'first pair',
      prepare: async ({ all }) => {
        const { radio } = await freeArea()
        for (const { settings } of all)
          Object.assign(settings, { 'bitchat.radios': [radio], 'bitchat.interface': loopback })
      },
      ...stored,
      work: async (at, word, scene) => {
        assert.equal((await at.call('bundles', {})).radio?.heard.length, 1, 'it hears no agent')
        await stored.work(at, word, scene)
      },
    },
    duties: {
      ...duties,
      restart: { says: 'Keeps the bundles that wait, and hears its neighbours again.' },
      removal: {
        says: 'The peer is still in radio range, but not admitted.',
        hasPart: async ({ ann }) =>
          (await ann.call('bundles', {})).radio?.heard.some(({ isAdmitted }) => isAdmitted) ===
          true,
      },
    },
  },
]
