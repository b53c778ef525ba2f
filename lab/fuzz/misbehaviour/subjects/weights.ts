// The agent serves the streams of a training in which only the insider has a task. Liars send changed lines and bytes.

import { text } from 'node:stream/consumers'
import { systemClock as clock } from '@myelin/base/system'
import { GlobalModel } from '../../../../features/learning/src/own-model/global-model.ts'
import { ModelTransfers } from '../../../../features/learning/src/own-model/model-transfers.ts'
import type { Liar } from '../scene.ts'
import type { Generator, OpenSubject } from '../subject.ts'

export const openWeights: OpenSubject = async (scene) => {
  const { random, twister } = scene
  const tensor = { type: 'U8', shape: [2_000], data: new Uint8Array(2_000).fill(7) } as const
  const tensors = new Map(['embedding', 'head'].map((name) => [name, tensor]))
  const model = scene.opened.use(new GlobalModel(tensors, { workers: 1, rounds: 1 }))
  await model.open(undefined)
  const { file, version } = model
  const hasTask = (id: string) => id === scene.cast.insider.id
  const generator = (type: string, honest: object, bytes: Uint8Array): Generator => ({
    target: `stream ${type}`,
    weight: 3,
    send: async ({ agent }: Liar) => {
      const line = Buffer.from(
        `${JSON.stringify(random.chance(0.7) ? twister.value(honest) : honest)}\n`,
      )
      const stream = await agent.stream(scene.agent.id, type)
      for (const part of [line, bytes])
        stream.write(random.chance(0.1) ? twister.bytes(part) : part)
      stream.finish()
      if (/"copies"|"from"/.test(await text(stream)) && !hasTask(agent.id))
        scene.find('a peer without a task moves weights')
    },
  })
  const { hash, copies } = version
  return {
    start: async () => {
      const terms = { bytesMax: 2 * file.length, base: file, diskFor: () => undefined }
      const transfers = new ModelTransfers({
        agent: scene.agent.fabric,
        clock,
        downloadOf: (worker) => (hasTask(worker) ? model : undefined),
        uploadOf: (worker) => (hasTask(worker) ? terms : undefined),
        onAdvance: () => {},
        onFault: (worker, _, reason) => {
          if (!hasTask(worker) || reason.includes('cannot store'))
            scene.find(`an upload fails: ${reason}`)
        },
      })
      scene.life.use(transfers)
    },
    generators: [
      generator('coordination', { hash, from: 100, base: hash }, new Uint8Array(0)),
      generator(
        'neural-update',
        { taskId: 'a', hash, bytes: file.length, copies },
        file.slice(0, -2_000),
      ),
    ],
  }
}
