// The agent has committed to a model, and allows the insider one proof. No lie has the right commitment, so none may spend it.

import assert from 'node:assert/strict'
import { fileStore, systemRandom } from '@myelin/base/system'
import { encodeJson } from '../../../../features/scores/src/calls.ts'
import { saveModel } from '../../../../features/scores/src/model-store.ts'
import { wordsOf } from '../../../../features/scores/src/statement.ts'
import type { OpenSubject } from '../subject.ts'

export const openScores: OpenSubject = async (scene) => {
  const { insider } = scene.cast
  const commitment = 'c0'.repeat(32)
  // Committing would load o1js, which takes seconds.
  const place = { store: fileStore(scene.home), passphrase: undefined, random: systemRandom }
  await saveModel(place, { commitment, model: '1', schema: '{}', salt: '1', weights: [] })
  await scene.agent.scores.allow(insider.id, 1)
  scene.wiretap.add('score-call', encodeJson({}))
  scene.wiretap.add('score-call', encodeJson({ commitment: 'other', words: wordsOf([]) }))
  return {
    generators: [],
    check: async () => {
      const allowances = { [insider.id]: 1 }
      assert.deepEqual(await scene.agent.scores.commitment(), { commitment, allowances })
    },
  }
}
