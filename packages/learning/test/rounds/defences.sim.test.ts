// Each task with each of its defences. Every training loses a worker after its first round, and its coordinator is
// restarted after the second. Where the defence is one against lies, another worker lies throughout.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memoryStore } from '@myelin/base/system'
import { robustRules } from '@myelin/learning'
import { withCast } from './cast.ts'
import { devices, digits, ownModel, type Training } from './tasks.ts'

const slow = { tags: ['slow'] }
const privacy = { epsilon: 200, delta: 1e-5, clip: 1, noise: 0.5 }
const modelPrivacy = { epsilon: 5_000, clip: 1, noise: 0.04 }
const isPrivate = true
/** Steps that stay within the range of a hidden update. */
const gentle = { learningRate: 1, batchSize: 20, examples: 1_000 }

const undefended: Record<string, Training> = {
  digits: digits({}),
  'own model': ownModel({}),
  devices: devices({}),
}

const hiding: Record<string, Training> = {
  'digits, masks': digits({ isPrivate }),
  'digits, two servers': digits({ ...gentle, hasSecondServer: true }),
  'digits, budget': digits({ privacy }),
  'digits, masks and budget': digits({ isPrivate, privacy: { ...privacy, noiseBy: 'members' } }),
  'digits, noise of the coordinator': digits({ privacy: { ...privacy, noiseBy: 'coordinator' } }),
  'digits, compression': digits({ compression: '8-bit' }),
  'digits, asynchronous': digits({ strategy: 'fedbuff' }),
  'own model, masks': ownModel({ isPrivate }),
  'own model, budget': ownModel({ privacy: modelPrivacy }),
  'own model, masks and budget': ownModel({ isPrivate, privacy: modelPrivacy }),
  'devices, noise': devices({}, { clip: 1, noise: 0.05 }),
}

const againstLies: Record<string, Training> = {
  'digits, masks and median': digits({ ...gentle, isPrivate, rule: 'median', workers: 10 }),
  'digits, budget and median': digits({ privacy, rule: 'median' }),
  'own model, bounds': ownModel({ examplesMax: 10, weightMax: 10 }),
  'own model, budget and median': ownModel({ privacy: modelPrivacy, rule: 'median' }),
  'devices, bounds': devices({ examplesMax: 10, rmsMax: 10 }),
}
for (const rule of robustRules) {
  // A liar may also get the shard of the lost worker.
  againstLies[`digits, ${rule}`] = digits({ rule, workers: 7 })
  againstLies[`own model, ${rule}`] = ownModel({ rule, workers: 6 })
  againstLies[`devices, ${rule}`] = devices({ rule })
}

const refused: readonly (readonly [Training, RegExp])[] = [
  [digits({ hasSecondServer: true, rule: 'median' }), /rule needs single .* hasSecondServer hides/],
  [digits({ hasSecondServer: true, isPrivate }), /hasSecondServer cannot be .* with isPrivate/],
  [digits({ privacy: { ...privacy, noiseBy: 'tree' }, rule: 'krum' }), /noiseBy cannot .* rule/],
  [digits({ privacy: { ...privacy, noiseBy: 'tree' }, isPrivate }), /noiseBy needs single/],
  [digits({ strategy: 'fedbuff', privacy }), /strategy fedbuff cannot be combined with privacy/],
  [digits({ isPrivate, rule: 'median' }), /isPrivate with rule median needs workers 9 or more/],
  [ownModel({ isPrivate, rule: 'median' }), /rule needs single updates, which isPrivate hides/],
  [ownModel({ isPrivate, weightMax: 1 }), /weightMax needs single/],
  [devices({ isPrivate } as object), /isPrivate/],
  [devices({ rule: 'mode' as 'median' }), /rule must be one of/],
]

for (const [name, training] of Object.entries({ ...undefended, ...hiding, ...againstLies }))
  test(`${name}: the training outlasts a lost worker and a restart`, slow, async () => {
    const quality = await trainThroughFaults(training, name in againstLies)
    assert.ok(quality > 0.5, `the quality is ${quality}`)
  })

for (const [name, training] of Object.entries(undefended))
  test(`${name}: without a defence, the same liar ruins the model`, slow, async () => {
    const quality = await trainThroughFaults(training, true)
    assert.ok(quality < 0.5, `the quality is ${quality}`)
  })

test('a combination that cannot work is refused by name', slow, () =>
  withCast(0, async ({ chief }) => {
    for (const [{ coordinate }, message] of refused)
      await assert.rejects(coordinate(chief, { store: memoryStore(), onRound() {} }), {
        code: 'LEARNING_OPTION_INVALID',
        message,
      })
  }),
)

function trainThroughFaults(training: Training, hasLiar: boolean): Promise<number> {
  return withCast(training.workers, async ({ chief, workers, restart }) => {
    for (const [place, worker] of workers.entries()) {
      const role = { coordinator: chief.agent.id, place, isLiar: hasLiar && place === 0 }
      training.work(worker, role).catch(() => {})
    }
    const announced: number[] = []
    const onRound = (round: number) => {
      announced.push(round)
      if (round === 1) void workers[1]!.stop()
      if (round === 2) void chief.stop()
    }
    const run = { store: memoryStore(), onRound }
    await assert.rejects(training.coordinate(chief, run), { name: 'AbortError' })
    await chief.stop()
    const quality = await training.coordinate(await restart(), run)
    assert.deepEqual(announced, [1, 2, 3])
    return quality
  })
}
