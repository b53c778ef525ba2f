// Groups in the link matrix (design/evidence/networks.md#link-matrix).

import { split } from '@myelin/fixtures/transfers/payload'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  {
    name: 'group',
    feature: 'groups',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'])
      const group = await ann.groups.create('team')
      const invited = Promise.withResolvers<unknown>()
      await bob.groups.watch((event) => event.kind === 'invited' && invited.resolve(event))
      await group.invite(bob.id)
      await invited.promise
      const joined = await bob.groups.join('team')
      await scene.carry(async (payload, receive) => {
        const parts = split(payload, 750_000)
        for (const part of parts) await group.send('note', part)
        let left = parts.length
        for await (const message of joined.messages()) {
          receive(message.payload)
          if (--left === 0) break
        }
      })
    },
  },
]
