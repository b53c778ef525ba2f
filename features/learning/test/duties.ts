// Trainings in the suite of duties (docs/reference/duties.md).

import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Machine, Scene, Use } from '@myelin/fixtures/duties'

const plan = '--agents 1 --rounds 1 --epochs 1 --examples 100'.split(' ')
const shownBy = {
  path: 'features/learning/test/commands/training-folder.test.ts',
  title: 'a training is deleted only when it is over, and has one process',
}

/** A training runs the agent of its home by itself, so the daemon has to be stopped. */
const train = (at: Machine) => at.ok('learn', 'start', ...plan, '--home', at.home)

async function work(at: Machine): Promise<void> {
  const { state, results } = JSON.parse(await at.ok('learn', 'status', '--home', at.home, '--json'))
  assert.deepEqual([state, results.length], ['ended', 1])
}

async function interrupt({ ann }: Scene): Promise<() => void> {
  const path = join(ann.home, 'training.json')
  const text = readFileSync(path, 'utf8')
  writeFileSync(path, JSON.stringify({ ...JSON.parse(text), state: 'stopped' }))
  return () => writeFileSync(path, text)
}

export const uses: readonly Use[] = [
  {
    title: 'Trainings',
    feature: 'training',
    play: { scene: 'third pair', prepare: ({ all }) => Promise.all(all.map(train)), work },
    duties: {
      restart: { says: 'Keeps its rounds and its result.' },
      second: { says: 'A second training in the folder is refused.', shownBy },
      health: { says: 'Shows a training that has stopped.', check: 'rounds', cause: interrupt },
      backup: { says: 'Saves the model, the rounds and the privacy accounts.' },
      restore: {
        says: 'Keeps the rounds. `features/learning/test/commands/training-folder.test.ts › "a restored privacy account is used up until its owner states the total"`.',
        outcome: 'goes on',
      },
      members: {
        says: 'Workers join by a token, and come back after a stop.',
        shownBy: {
          path: 'features/learning/test/commands/learn.e2e.test.ts',
          title: 'a training is started, joined, watched, interrupted, continued and taken away',
        },
      },
      removal: {
        doesNotApply: 'The trust store alone lets workers in, so a removed one has no part left.',
      },
      end: {
        says: 'Deletes a training that has ended.',
        anew: async ({ ann }) => {
          await ann.kill()
          await train(ann)
          await ann.up()
        },
      },
    },
  },
]
