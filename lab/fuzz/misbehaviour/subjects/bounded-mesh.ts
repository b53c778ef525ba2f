// A mesh with bounded views beside the scene's own. Its liar signs whatever it likes, for itself and for
// agents that it invents, and the honest members still have to find each other.

import assert from 'node:assert/strict'
import { memoryStore } from '@myelin/base/system'
import { AgentKeys, MeshKey, saveAgentKeys } from '@myelin/identity'
import { createAgent } from '@myelin/node'
import { agentKey, nameKey, topicKey } from '@myelin/overlay'
import { encodeRouting } from '../../../../packages/overlay/src/kademlia/message.ts'
import {
  presenceSigningBytes,
  sealPresence,
} from '../../../../packages/overlay/src/membership/presence.ts'
import { datagramFence, streamFence } from '../fence.ts'
import type { Actor } from '../scene.ts'
import { inTheEnd, type OpenSubject, some } from '../subject.ts'

const tag = '0123456789abcdef'

export const openBoundedMesh: OpenSubject = async ({ random, twister, opened, logger }) => {
  const key = MeshKey.generate(random).toText()
  const bootstrap: string[] = []
  const start = async (name: string, store = memoryStore()) => {
    const agent = await createAgent({
      name,
      store,
      logger,
      listen: [`/memory/${name}`],
      transports: [streamFence],
      datagramTransport: datagramFence,
      mesh: { isOn: true, view: 'bounded', key, routing: 'server', probeMs: 200 },
      discovery: { use: ['bootstrap'], bootstrap: [...bootstrap] },
      response: { isWatching: false },
    })
    opened.defer(() => agent.close({ drainMs: 0 }))
    bootstrap.push(agent.addresses[0] as string)
    return agent as Actor
  }
  const [keys, store] = [AgentKeys.generate(random), memoryStore()]
  await saveAgentKeys(keys, { store, random })
  const [hub, near, liar] = [await start('hub'), await start('near'), await start('liar', store)]
  const signers = [keys, ...Array.from({ length: 8 }, () => AgentKeys.generate(random))]
  const presenceOf = (signer: AgentKeys) => {
    const body = {
      agent: signer.agent,
      incarnation: Date.now() + random.pick([0, 0, 1000, 290_000, -1_700_000, -1e9]),
      isLeaving: random.chance(0.05),
      name: random.pick(['', '/', 'a//b', 'liar', twister.text().slice(0, 20)]),
      addresses: [random.pick(['', '/memory/nowhere', '/tunnel/p2p/x', twister.text()])],
      recordSequence: random.pick([0, Number.MAX_SAFE_INTEGER]),
      topics: random.pick([[], [tag], [tag, tag]]),
    }
    return sealPresence(body, signer.sign(presenceSigningBytes(body)))
  }
  const routingLie = () => {
    const kind = random.pick(['ping', 'find', 'answer', 'news'] as const)
    const about = random.pick([agentKey(near.id), agentKey(hub.id), nameKey('near'), topicKey(tag)])
    const contacts = kind === 'answer' ? signers.slice(0, random.between(0, 6)).map(presenceOf) : []
    const records = contacts.map((presence) => ({ key: about, presence }))
    const head = { kind, number: random.between(1, 60), flags: random.between(0, 0xffff) }
    return encodeRouting(presenceOf(keys), { ...head, key: about, contacts, records })
  }
  const lies = {
    'mesh-routing': routingLie,
    'mesh-revocations': () => twister.bytes(Uint8Array.of(random.between(1, 3), ...some, ...some)),
  }
  return {
    generators: Object.entries(lies).map(([type, lie]) => ({
      target: `message ${type}`,
      weight: 4,
      send: () => liar.fabric.tell(random.pick([hub, near]).id, type, lie(), {}),
    })),
    check: () =>
      inTheEnd('the lookup in a bounded view', async () => {
        const found = await hub.mesh?.find({ name: 'near' })
        assert.ok(found?.some(({ agent }) => agent === near.id))
      }),
  }
}
