// The agent is a private worker in a training of ann. Liars give it the orders of a coordinator.

import { silentLogger } from '@myelin/base'
import { systemClock as clock, systemRandom } from '@myelin/base/system'
import { Coordinator } from '@myelin/fabric'
import { publicKeyOf } from '@myelin/identity'
import { runSwarmWorker } from '@myelin/learning'
import type { Coordination } from '@myelin/wire'
import { termsMessage } from '../../../../features/learning/src/secure-aggregation/messages.ts'
import type { Liar } from '../scene.ts'
import { answerMs, type OpenSubject } from '../subject.ts'

export const openTraining: OpenSubject = async (scene) => {
  const { ann } = scene.cast
  const { random, twister, logger } = scene
  const coordinator = new Coordinator({ agent: ann.fabric, clock, logger: silentLogger })
  scene.opened.use(coordinator)
  const id = new Uint8Array(32)
  const terms = termsMessage.encode({
    id,
    round: 0,
    task: id,
    values: 10,
    range: 2,
    examplesMax: 100,
  })
  const order = async ({ agent }: Liar) => {
    const body = random.chance(0.5) ? terms : twister.bytes(terms)
    const { payload } = await agent.request(
      scene.agent.id,
      'coordination',
      { action: 'aggregation-terms', body },
      { timeoutMs: answerMs },
    )
    if ((payload as Coordination).body.length > 0)
      scene.find('a worker obeys a peer that is not its coordinator')
  }
  return {
    generators: [{ target: 'message coordination', weight: 4, send: order }],
    start: async () => {
      const { agent, life } = scene
      const stop = new AbortController()
      const signer = { publicKey: publicKeyOf(agent.id), sign: agent.security.sign }
      const privacy = { signer, isRequired: true }
      const parts = { agent, coordinator: ann.id, clock, random: systemRandom, logger, privacy }
      const working = runSwarmWorker({ ...parts, signal: stop.signal }).catch(() => {})
      life.defer(async () => {
        stop.abort()
        await working
      })
    },
  }
}
