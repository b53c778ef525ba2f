// A2A in the link matrix (design/evidence/networks.md#link-matrix).

import assert from 'node:assert/strict'
import { serveA2a } from '@myelin/a2a'
import { silentLogger } from '@myelin/base'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'
import { localControl } from '@myelin/node'
import { type Offer, offeredAgents } from '../src/feature/offered-agents.ts'

export const transfers: Transfers = [
  {
    name: 'a2a',
    feature: 'a2a',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'])
      const { clock, folder: home } = scene
      const connect = async () => localControl({ agent: ann, clock })
      const offer = {
        assistants: [],
        queues: [],
        descriptions: [],
        peers: ['bob'],
        type: 'data',
        version: '1',
        connect,
      }
      const agents = offeredAgents(offer as unknown as Offer)
      const { url, token } = scene.opened.use(
        await serveA2a({ port: 0, home, agents, clock, logger: silentLogger }),
      )
      await scene.carry(async (payload, receive) => {
        bob.handle('data', () => payload)
        const response = await fetch(new URL('/message:send', url), {
          method: 'POST',
          headers: {
            'content-type': 'application/json',
            'a2a-version': '1.0',
            authorization: `Bearer ${token}`,
          },
          body: JSON.stringify({
            message: { messageId: '1', role: 'ROLE_USER', parts: [{ text: 'go' }] },
          }),
        })
        const { task } = JSON.parse(await response.text())
        assert.ok(task.artifacts?.[0], JSON.stringify(task.status))
        receive(Buffer.from(task.artifacts[0].parts[0].raw, 'base64'))
      })
    },
  },
]
