import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memoryStore } from '@myelin/base/system'
import { FederatedSession } from '@myelin/learning'
import { loadProgress, saveProgress } from '../../src/devices/saved-progress.ts'
import { charged, terms } from './scene.ts'

test('progress that is larger than any message is read back whole', {
  tags: ['slow'],
}, async () => {
  const limits = { batteryMin: 0, memoryBytesMin: 0, transferSecMax: 60 }
  const weights = new Float32Array(2_200_000)
  const options = { ...terms, sessionId: 'large', minParticipants: 1, convergenceThreshold: 0 }
  const open = () =>
    new FederatedSession({ ...options, config: { strategy: 'fedadam', limits } }, weights)
  const [first, second, store] = [open(), open(), memoryStore()]
  const update = { round: 1, examples: 1, weights: weights.map((_, at) => (at % 7) / 7) }
  first.begin([{ id: 'phone', device: charged }], 0)?.take('phone', update, 0)
  first.end()
  await saveProgress(store, first)
  await loadProgress(store, second)
  assert.equal(second.session.status, 'finished')
  assert.deepEqual(second.progress, first.progress)
})
