import assert from 'node:assert/strict'
import { test } from 'node:test'
import { requestsPerClientMax } from '../../src/pbft/limits.ts'
import { ReplicatedState } from '../../src/pbft/replicated-state.ts'

const nothing = new Uint8Array(0)
const machine = { apply: () => nothing, snapshot: () => nothing, restore: () => {} }
const newState = () => new ReplicatedState(machine, ['a', 'b', 'c', 'd'], [])

test('the last number of a client is its highest, in any order and after a restore', () => {
  const [state, restored] = [newState(), newState()]
  const numbers = [5, 3, 9, 9, 7, ...Array.from({ length: requestsPerClientMax }, (_, i) => 20 + i)]
  for (const [i, number] of numbers.entries()) {
    state.execute([{ client: 'a', number, command: nothing, signature: nothing }])
    restored.restore(state.executed, state.encode())
    const highest = Math.max(...numbers.slice(0, i + 1))
    for (const one of [state, restored])
      assert.deepEqual([one.lastNumberOf('a'), one.lastNumberOf('b')], [highest, 0])
  }
})
