// Histories of several owners that random seeds find only rarely.

import { test } from 'node:test'
import { Simulation } from '@myelin/testkit'
import { History } from '../sim/vault-work/history.ts'
import type { Right, Step } from '../sim/vault-work/steps.ts'

const permit = (at: number, other: number, right: Right, ...reach: number[]): Step => ({
  kind: 'permit',
  at,
  other,
  right,
  reach,
})
const lock = (at: number, ...reach: number[]): Step => ({ kind: 'lock', at, reach })
const clean = (at: number): Step => ({ kind: 'clean', at, ms: 0 })
const set = (at: number): Step => ({ kind: 'write', at, edits: [['set', 'a']] })
const add = (at: number): Step => ({ kind: 'write', at, edits: [['add', 'count']] })
const append = (at: number): Step => ({ kind: 'write', at, edits: [['append', 'p/text']] })
const coOwner = permit(0, 1, 'own', 1)

const histories: Record<string, Step[]> = {
  'a checkpoint that only a revoked agent has is not adopted': [
    coOwner,
    lock(0, 3, 2),
    permit(1, 0, 'none', 2),
    { kind: 'meet', at: 1, other: 4 },
    lock(0, 1, 0),
    clean(0),
    permit(1, 3, 'none', 2, 0),
  ],
  'owners remove each other, and the senior one cleans afterwards': [
    coOwner,
    permit(1, 0, 'prefix'),
    set(0),
    set(0),
    permit(0, 1, 'write'),
    clean(0),
  ],
  'owners remove each other, and the senior one has cleaned before': [
    coOwner,
    set(0),
    set(0),
    clean(0),
    permit(1, 0, 'prefix'),
    permit(0, 1, 'write'),
  ],
  'an owner hands over while it is removed and made an owner again': [
    coOwner,
    permit(1, 0, 'none'),
    { kind: 'hand-over', at: 0, other: 2, reach: [2] },
    permit(1, 0, 'own', 0, 2),
  ],
  'two owners give one number to different permits': [
    coOwner,
    permit(0, 2, 'own', 2),
    add(2),
    permit(1, 2, 'prefix'),
    add(2),
    clean(2),
  ],
  'a snapshot names an earlier batch than its writer had': [
    append(1),
    lock(1, 0),
    append(0),
    { kind: 'snapshot', at: 0, reach: [] },
    clean(0),
    lock(0),
  ],
}

for (const [name, steps] of Object.entries(histories))
  test(name, async () => {
    const history = new History(new Simulation({ seed: 1 }))
    await history.found()
    for (const step of steps) await history.take(step)
    await history.end()
  })
