// A member of the cluster stands by for a training, and takes the checkpoints of the others. It is Ann, because the agent
// serves weights on the same stream.

import assert from 'node:assert/strict'
import { text } from 'node:stream/consumers'
import { silentLogger } from '@myelin/base'
import { systemClock as clock, memoryStore } from '@myelin/base/system'
import { receiveReplicas, replicaName } from '../../../../features/learning/src/standby/replicas.ts'
import type { Liar } from '../scene.ts'
import { type OpenSubject, some } from '../subject.ts'

const key = 'model.checkpoint'

export const openStandbys: OpenSubject = async (scene) => {
  const { random, twister } = scene
  const { ann, insider } = scene.cast
  const [store, { signal }] = [memoryStore(), new AbortController()]
  const parts = { agent: ann.fabric, cluster: ann.cluster, store, clock, signal }
  scene.opened.use(receiveReplicas({ ...parts, logger: silentLogger }, [key]))
  const send = async ({ agent }: Liar) => {
    const honest = { name: replicaName(key, random.between(0, 9), 1), bytes: some.length }
    const line = `${JSON.stringify(random.chance(0.7) ? twister.value(honest) : honest)}\n`
    const stream = await agent.stream(ann.id, 'coordination')
    for (const part of [Buffer.from(line), some])
      stream.write(random.chance(0.1) ? twister.bytes(part) : part)
    stream.finish()
    if (/"from"|"isStored"/.test(await text(stream)) && agent.id !== insider.id)
      scene.find('a peer outside the cluster stores a checkpoint')
  }
  return {
    generators: [{ target: 'stream coordination checkpoint', weight: 3, send }],
    check: async () => {
      for (const name of await store.list(''))
        assert.match(name, /^myelin-replicas\/model\.checkpoint-\d+-\d+$/)
    },
  }
}
