// The agent serves a model encrypted. Liars repeat the keys and queries of a friend with changes.

import assert from 'node:assert/strict'
import { lineModel } from '@myelin/fixtures/learning/inference-models'
import { ask } from '@myelin/fixtures/learning/inference-pair'
import {
  callerOf,
  type EncryptedModel,
  inferenceType,
  openEncrypted,
  serveEncrypted,
} from '@myelin/inference'
import { inTheEnd, type OpenSubject } from '../subject.ts'

export const openInference: OpenSubject = async (scene) => {
  const sent: Uint8Array[] = [Uint8Array.of(0)]
  const caller = callerOf(scene.cast.ann, scene.agent.id)
  let model: EncryptedModel | undefined
  let turn = 0
  return {
    start: async () => void scene.life.use(await serveEncrypted(scene.agent, lineModel)),
    generators: [
      {
        target: `message ${inferenceType}`,
        weight: 1,
        send: ({ agent }) => {
          turn += 1
          const honest = sent[turn % sent.length] as Uint8Array
          // Only the start of a request has a structure.
          const start =
            turn % 2 === 0 ? honest.subarray(0, 200) : scene.twister.bytes(honest.subarray(0, 200))
          const lie = Buffer.concat([start, honest.subarray(200)])
          return callerOf(agent, scene.agent.id)(lie, { timeoutMs: 1000 })
        },
      },
    ],
    check: () =>
      inTheEnd('an encrypted query', async () => {
        model ??= scene.opened.use(
          await openEncrypted((request, options) => {
            if (request.length > 1 && sent.length < 3) sent.push(request)
            return caller(request, options)
          }),
        )
        assert.deepEqual(await ask(model, [{ x0: 2, x1: 0.5 }]), [6])
      }),
  }
}
