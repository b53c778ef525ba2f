// Mixes in the suite of duties (spec/duties.md).

import assert from 'node:assert/strict'
import { encoded, type Machine, type Scene, type Use, until } from '@myelin/fixtures/duties'
import { patientMs } from '@myelin/testkit'

async function work(at: Machine, word: string, { all }: Scene): Promise<void> {
  const request = { agent: all[3]?.id ?? '', service: 'echo', payload: encoded(word) }
  const signal = AbortSignal.timeout(patientMs(10_000))
  assert.equal((await at.call('mix-request', request, { signal })).payload, request.payload)
}

async function isMixAt(at: Machine, { id }: Machine): Promise<boolean> {
  return (await at.call('mix-status', { probes: false })).mixes.some(({ agent }) => agent === id)
}

export const uses: readonly Use[] = [
  {
    title: 'Mixes',
    feature: 'mix',
    play: {
      scene: 'mesh',
      prepare: ({ ann }) => {
        ann.settings['mix.mode'] = 'balanced'
      },
      work,
    },
    duties: {
      restart: { says: 'Goes on with new keys.' },
      second: {
        says: 'Commands use the running agent.',
        command: ['mix', 'status'],
        prints: /cem/,
      },
      health: { says: 'Shows that too few mixes are there for a path.', check: 'paths' },
      backup: { doesNotApply: 'The keys of a mix live in memory.' },
      restore: { says: 'Goes on with new keys.', outcome: 'goes on' },
      members: { doesNotApply: 'The mesh, or the setting `mix.listed`, decides who is a mix.' },
      removal: {
        says: 'No path takes the peer any more.',
        hasPart: ({ ann, last }) => isMixAt(ann, last),
      },
      end: {
        says: 'Refuses, because a mix stores nothing; `mix.isOn = false` ends it.',
        refusal: /set mix\.isOn to false and restart/,
        follow: async ({ ann, bob }) => {
          Object.assign(ann.settings, { 'mix.isOn': false, 'mix.mode': 'performance' })
          await ann.restart()
          await until(async () => assert.ok(!(await isMixAt(bob, ann))))
        },
        anew: async ({ ann, bob }) => {
          Object.assign(ann.settings, { 'mix.isOn': true, 'mix.mode': 'balanced' })
          await ann.restart()
          await until(async () => assert.ok(await isMixAt(bob, ann)))
        },
      },
    },
  },
]
