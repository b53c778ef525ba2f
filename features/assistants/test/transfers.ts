// Letters in the link matrix (design/evidence/networks.md#link-matrix).

import assert from 'node:assert/strict'
import { randomText } from '@myelin/fixtures/transfers/payload'
import type { Scene } from '@myelin/fixtures/transfers/scene'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'
import type { NodeAgent } from '@myelin/node'

async function accept(scene: Scene, at: NodeAgent, other: NodeAgent): Promise<void> {
  const owner = await at.assistants.human()
  await scene.until(async () => {
    const machine = (await owner.overview()).machines.find(({ agent }) => agent === other.id)
    if (machine) await owner.decide(machine.ownerId, true)
    return machine
  })
}

export const transfers: Transfers = [
  {
    name: 'letters',
    feature: 'assistants',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'])
      const writer = await ann.assistants.join({ name: 'writer', client: 'test' })
      const reader = await bob.assistants.join({ name: 'reader', client: 'test' })
      await Promise.all([accept(scene, ann, bob), accept(scene, bob, ann)])
      const addressOf = async () =>
        (await writer.who()).find(({ address }) => address.startsWith('reader'))?.address
      await scene.until(addressOf)
      const to = (await addressOf()) ?? ''
      const texts = Array.from({ length: 18 }, () => randomText(125_000))
      await scene.measure(async () => {
        for (const text of texts) await writer.send({ to, text })
        const ids = async () => (await reader.inbox({ isAll: true })).letters.map(({ id }) => id)
        while ((await ids()).length < texts.length) await scene.sleep(3000)
        const letters = await reader.read(await ids())
        for (const text of texts)
          assert.ok(
            letters.some(({ framed }) => framed.includes(text)),
            'a letter differs',
          )
        return texts.join('').length
      })
    },
  },
]
