// Vaults in the link matrix (design/evidence/networks.md#link-matrix).

import { split } from '@myelin/fixtures/transfers/payload'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'

export const transfers: Transfers = [
  {
    name: 'vault',
    feature: 'vault',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'])
      await scene.carry(async (payload, receive) => {
        const own = await ann.vault.open('notes')
        const parts = split(payload, 50_000)
        for (const [at, part] of parts.entries()) await own.set(`${at}`, part)
        await own.permit(bob.id, [{ may: ['read'] }])
        const copy = await bob.vault.join('notes', { from: ann.id })
        await scene.until(() => [...copy.keys()].length === parts.length)
        for (const at of parts.keys()) receive(copy.get(`${at}`) as Uint8Array)
      })
    },
  },
]
