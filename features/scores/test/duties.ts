// A committed model in the suite of duties (spec/duties.md).

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Machine, Scene, Use } from '@myelin/fixtures/duties'
import { levelModel } from '@myelin/fixtures/learning/score-samples'
import { tableModelToFile } from '@myelin/learning/tables'

const commitments = new Map<string, string>()

async function commit(at: Machine, peer: Machine): Promise<void> {
  writeFileSync(join(at.folder, 'level.safetensors'), tableModelToFile(levelModel()))
  const printed = await at.ok('model', 'commit', 'level.safetensors', '--json')
  commitments.set(at.id, JSON.parse(printed).commitment)
  await at.ok('model', 'allow', peer.id, '--proofs', '2')
}

const shown = (at: Machine) => at.call('score-commitment', {})

export const uses: readonly Use[] = [
  {
    title: 'Proofs about a model',
    feature: 'scores',
    play: {
      scene: 'first pair',
      begin: ({ ann, bob }: Scene) => Promise.all([commit(ann, bob), commit(bob, ann)]),
      work: async (at) =>
        assert.equal((await shown(at)).commitment, commitments.get(at.id) ?? 'none'),
    },
    duties: {
      restart: { says: 'Keeps the commitment and the allowances.' },
      second: {
        says: 'Commands use the running agent.',
        command: ['model', 'commitment'],
        prints: /bob may ask for 2 proofs/,
      },
      health: {
        says: 'Shows why the last proof has failed.',
        shownBy: {
          path: 'features/scores/test/challenge.test.ts',
          title: 'the reason of a failed proof stays with the owner',
        },
      },
      backup: { says: 'Saves the weights and the salt, encrypted like the keys of the home.' },
      restore: {
        says: 'Has the same commitment. Allowances are void, because the backup does not know which were spent.',
        outcome: 'goes on',
        alone: async ({ bob }) => assert.deepEqual((await shown(bob)).allowances, []),
      },
      members: { doesNotApply: 'A model has one owner.' },
      removal: {
        says: 'Ends the allowance of the peer.',
        ends: 'allowance',
        hasPart: async ({ ann, last }) =>
          (await shown(ann)).allowances.some(({ agent }) => agent === last.id),
      },
      end: {
        says: 'Deletes the salt, so nothing can be proved about that commitment again.',
        anew: async ({ ann, bob }) => {
          const before = commitments.get(ann.id)
          await commit(ann, bob)
          assert.notEqual(commitments.get(ann.id), before)
        },
      },
    },
  },
]
