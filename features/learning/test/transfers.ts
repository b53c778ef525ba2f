// Trainings in the link matrix (design/evidence/networks.md#link-matrix).

import assert from 'node:assert/strict'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'
import { trainByGossip } from '@myelin/learning'

export const transfers: Transfers = [
  {
    feature: 'sites',
    doesNotApply:
      'It carries only a program of up to 128 KiB, in one request without a fixed time limit.',
  },
  {
    name: 'training',
    feature: 'training',
    // Each member fetches the weights of the other.
    copies: 2,
    async run(scene) {
      const agents = await scene.agents(['ann', 'bob'])
      const [rounds, length] = [5, scene.link.payloadBytes / 20]
      const goal = Float32Array.from({ length }, Math.random)
      const terms = { members: agents.map(({ id }) => id), liars: 0, rounds, clock: scene.clock }
      await scene.measure(async () => {
        // Only the mean of both members' weights is the goal.
        const trainings = agents.map((agent, at) =>
          trainByGossip(agent, {
            ...terms,
            weights: new Float32Array(length),
            train: () => goal.map((weight) => weight * (0.5 + at)),
          }),
        )
        for (const { weights } of await Promise.all(trainings))
          assert.ok(goal.every((weight, at) => Math.abs(weight - Number(weights[at])) < 1e-5))
        // The roll call before the first round carries weights too.
        return (rounds + 1) * goal.byteLength
      })
    },
  },
]
