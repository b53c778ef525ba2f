// The guard of a worker of your own model, and a coordinator that lies to it.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { utf8Decode } from '@myelin/base'
import { memoryStore, systemRandom } from '@myelin/base/system'
import { publicKeyOf } from '@myelin/identity'
import { modelToFile } from '@myelin/learning'
import { createAgent } from '@myelin/node'
import { digestOf, encodeSubject } from '../src/own-model/hiding.ts'
import { valuesOf } from '../src/own-model/tensor-values.ts'
import { UpdateGuard } from '../src/own-model/update-guard.ts'
import { Aggregation } from '../src/secure-aggregation/aggregation.ts'
import { collectSum } from '../src/secure-aggregation/collect-sum.ts'
import { aggregationActions, commonPart } from '../src/secure-aggregation/messages.ts'
import { decodeSafetensors, encodeSafetensors } from '../src/tensors/safetensors.ts'

function taskOf(weight: number) {
  const body = modelToFile({ shapes: new Map([['w', [1]]]), weights: Float32Array.of(weight) })
  return { kind: 'train', round: 1, parameters: { isMasked: true }, body }
}

/** Workers that have trained these weights, and a way to sum those that began with 0. */
async function holding(t: TestContext, weights: readonly number[]) {
  const members = weights.map(async (weight) => {
    const agent = await createAgent({})
    t.after(() => agent.close())
    const signer = { publicKey: publicKeyOf(agent.id), sign: agent.security.sign }
    const guard = await UpdateGuard.open({ signer, random: systemRandom, onNote: () => {} })
    guard.begin(taskOf(weight))
    await guard.update(taskOf(5).body, 1)
    return [agent.id, guard] as const
  })
  const guards = new Map(await Promise.all(members))
  const ids = [...guards.keys()]
  const task = { taskId: 'sum', parameters: {}, weights: encodeSubject(digestOf(taskOf(0)), []) }
  const terms = { round: 1, task: commonPart(task), values: 7, range: 1, examplesMax: 1 }
  const declined: string[] = []
  const sum = async () => {
    const id = systemRandom.fill(new Uint8Array(32))
    const summed = await collectSum(new Aggregation({ ...terms, id }, 4), ids, {
      taskFor: () => task,
      ask: async (member, { step, body, take }) => {
        const answer = await guards.get(member)!.answer(aggregationActions[step], body, ids[0]!)
        if (answer.action === 'declined') declined.push(utf8Decode(answer.body)!)
        return answer.action === 'answer' && take(answer.body).ok
      },
    })
    return summed.ok
  }
  return { sum, declined, guard: guards.get(ids[0]!)! }
}

test('a worker joins no sum of other weights, and none of two', async (t) => {
  const { sum, declined } = await holding(t, [0, 0, 1])
  assert.equal(await sum(), false)
  assert.match(declined.join('\n'), /^.*another task.*\nfewer than three.*\nfewer than three.*$/)
})

test('an update goes into one sum only', async (t) => {
  const { sum } = await holding(t, [0, 0, 0])
  assert.deepEqual([await sum(), await sum()], [true, false])
})

test('a task with half a budget, or a measurement with one, is refused', async (t) => {
  const { guard } = await holding(t, [0])
  for (const parameters of [{ updateClip: 1 }, { updateClip: 1, updateNoise: 0 }])
    assert.throws(() => guard.begin({ ...taskOf(0), parameters }), /would not hide/)
  const parameters = { updateClip: 1, updateNoise: 1 }
  assert.throws(() => guard.begin({ ...taskOf(0), parameters, kind: 'evaluate' }), /no noise/)
})

/** A guard with a budget that has begun a task on these weights, and what it tells its own user. */
async function noisy(body: Uint8Array) {
  const notes: string[] = []
  const signer = { publicKey: new Uint8Array(32), sign: () => assert.fail('signed') }
  const onNote = (note: string) => void notes.push(note)
  const guard = await UpdateGuard.open({
    signer,
    random: systemRandom,
    epsilon: 8,
    store: memoryStore(),
    onNote,
  })
  guard.begin({ kind: 'train', round: 1, parameters: { updateClip: 1, updateNoise: 2 }, body })
  return { guard, notes }
}

test('under a budget, the error for an update of another shape names nothing of it', async () => {
  const updates = [new Map([['w', [137]]]), new Map(Object.entries({ w: [1], measles: [136] }))]
  for (const shapes of updates) {
    const { guard, notes } = await noisy(taskOf(0).body)
    const file = modelToFile({ shapes, weights: new Float32Array(137) })
    await assert.rejects(guard.update(file, 1), { message: /^(?!.*(137|measles)).*refused/ })
    assert.match(notes.join(), /137|measles/)
  }
})

test('weights of 64 bits do not show the last digits of the noise', async () => {
  const body = encodeSafetensors({ w: { type: 'F64', shape: [50], data: new Uint8Array(400) } })
  const { guard } = await noisy(body)
  const sent = decodeSafetensors((await guard.update(body, 1)).body)
  assert.ok(sent.ok)
  const values = Array.from(valuesOf(sent.value.get('w')!))
  assert.ok(values.some((value) => value !== 0))
  assert.ok(values.every((value) => Number.isInteger(value * 2 ** 14)))
})
