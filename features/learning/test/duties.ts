// Trainings in the suite of duties (spec/duties.md).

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

const inFile = (name: string, title: string) => ({
  path: `features/learning/test/sites/${name}.test.ts`,
  title,
})
const restored = inFile('approvals', 'a restored site keeps its terms, and has no approvals')
const changes = inFile(
  'commands.e2e',
  'a site changes its terms and leaves, whether its agent runs or not',
)
const ends = inFile(
  'approvals',
  'a second join cannot drop the terms, and the end keeps the privacy account',
)

const siteUse: Use = {
  title: 'Standing sites',
  feature: 'sites',
  duties: {
    restart: {
      says: 'Keeps its terms and approvals, and goes on with its experiment.',
      shownBy: inFile(
        'experiments.e2e',
        'an experiment outlasts kills of its program, its site and its coordinator',
      ),
    },
    second: { says: 'Commands use the running agent. Only that runs programs.', shownBy: changes },
    health: {
      says: 'Shows files that cannot be used, a coordinator that is away, and experiments that wait for approval.',
      shownBy: inFile(
        'approvals',
        'a stored program that was changed does not run, and the health says so',
      ),
    },
    backup: { says: 'Saves the terms and the programs, but not their output.', shownBy: restored },
    restore: { says: 'Keeps the terms. Each program needs a new approval.', shownBy: restored },
    members: { says: 'A site can join further coordinators.', shownBy: ends },
    removal: {
      says: 'Ends the experiment of a removed coordinator, and takes no more from it.',
      shownBy: inFile(
        'experiments.e2e',
        'a site stops an experiment that is abandoned, withdrawn, or of a removed peer',
      ),
    },
    end: { says: 'Deletes the site and its programs. The privacy account stays.', shownBy: ends },
  },
}

export const uses: readonly Use[] = [
  siteUse,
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
