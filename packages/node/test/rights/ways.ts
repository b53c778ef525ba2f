// Every way by which a message of another agent can reach the program. Each is tried for real; what lets it in is listed with
// it, so that a new way in cannot be forgotten (ways-in.e2e.test.ts).

import { utf8Encode } from '@myelin/base'
import type { Fabric, MulticastGroup } from '@myelin/fabric'
import type { NodeAgent } from '@myelin/node'
import { eventually, patientMs } from '@myelin/testkit'
import { groupName, type Listener, multicastName, type Peer, type Scene, topic } from './scene.ts'
import { darkNameOf } from './states.ts'
import { passOnEntry, shareVault } from './vault-way.ts'

export interface Way {
  readonly name: string
  /** The sources that hand its messages to the program, below packages/. */
  readonly doors: readonly string[]
  /** What only those who can show a certificate can try. */
  readonly needsCertificate?: true
  /** It does not ask the listener about the peer. */
  readonly isOpenToAll?: true
  /** What has to be ready before the peer's rights change. */
  prepare?(scene: Scene, peer: Peer, to: Listener): Promise<void>
  /** Says a word to the listener. `shop` is a dark domain. Rejects where the peer is told that it may not. */
  say(peer: Peer, to: Listener, word: string, shop: Listener): Promise<unknown>
}

const timeoutMs = patientMs(5_000)
/** Of those that were let in. */
const multicastGroups = new Map<NodeAgent, MulticastGroup<Uint8Array>>()
const mail = { receipt: 'none', ttlMs: 60_000 } as const

export const ways: readonly Way[] = [
  {
    name: 'session: message, request',
    doors: ['fabric/src/intake.ts', 'fabric/src/messages/dispatcher.ts'],
    say: ({ agent }, to, word) =>
      agent.request(to.agent.id, 'data', utf8Encode(word), { timeoutMs }),
  },
  {
    name: 'session: acknowledged message',
    doors: ['fabric/src/fabric-parts.ts', 'fabric/src/delivery/delivery-receiver.ts'],
    say: ({ agent }, to, word) =>
      agent.send(to.agent.id, 'data', utf8Encode(word), {
        delivery: 'at-least-once',
        ttlMs: timeoutMs,
      }),
  },
  {
    name: 'session: stream',
    doors: ['fabric/src/intake.ts'],
    say: async ({ agent }, to, word) => {
      const stream = await agent.stream(to.agent.id, 'data')
      stream.write(utf8Encode(word))
      stream.finish()
    },
  },
  {
    name: 'session: resumed',
    doors: ['fabric/src/intake.ts'],
    say: async ({ agent }, to, word) => {
      await agent.disconnect(to.agent.id)
      await agent.request(to.agent.id, 'data', utf8Encode(word), { timeoutMs })
    },
  },
  {
    name: 'topic, in a session',
    doors: ['fabric/src/topics/subscriptions.ts'],
    say: async ({ agent }, to, word) => {
      await agent.connect(to.agent.id)
      await agent.ping(to.agent.id)
      await agent.publish(topic, utf8Encode(word), { type: 'data' })
    },
  },
  {
    name: 'datagrams',
    doors: ['fabric/src/datagrams/channel.ts', 'fabric/src/datagrams/datagrams.ts'],
    say: async ({ agent }, to, word) => {
      using channel = await agent.datagrams(to.agent.id, { signal: AbortSignal.timeout(timeoutMs) })
      await channel.ready
      channel.send(utf8Encode(word) as never)
      await new Promise((resolve) => setTimeout(resolve, 50))
    },
  },
  {
    name: 'multicast group',
    doors: ['fabric/src/datagrams/group.ts', 'fabric/src/datagrams/groups.ts'],
    prepare: (_scene, { agent }, to) => enterMulticast(agent, to.agent).catch(() => {}),
    say: async ({ agent }, to, word) => {
      // A member is in as long as its session lasts.
      if (multicastGroups.get(agent)?.isOpen !== true) await enterMulticast(agent, to.agent)
      multicastGroups.get(agent)?.send(utf8Encode(word))
    },
  },
  {
    name: 'tunnel through others',
    doors: ['fabric/src/intake.ts'],
    say: async ({ agent }, to, word) => {
      await agent.disconnect(to.agent.id)
      const { fabric } = agent as NodeAgent & { readonly fabric: Fabric }
      const { transport } = await fabric.move(to.agent.id, [`/tunnel/p2p/${to.agent.id}`])
      if (transport === 'dark') throw new Error('a domain is called in no other way')
      await agent.request(to.agent.id, 'data', utf8Encode(word), { timeoutMs })
    },
  },
  {
    name: 'mail, in a session',
    doors: ['fabric/src/agent-mail.ts'],
    say: ({ agent }, to, word) =>
      agent.send(to.agent.id, 'data', utf8Encode(word), { ...mail, path: 'direct' }),
  },
  {
    name: 'mail by a relay or broker',
    doors: ['node/src/relay/agent-relay.ts'],
    say: ({ agent }, to, word) =>
      agent.send(to.agent.id, 'data', utf8Encode(word), { ...mail, path: 'relay' }),
  },
  {
    name: 'mail as a bundle',
    doors: ['node/src/relay/agent-relay.ts'],
    say: ({ agent }, to, word) =>
      agent.send(to.agent.id, 'data', utf8Encode(word), { ...mail, path: 'bundle' }),
  },
  {
    name: 'mesh: broadcast',
    doors: ['node/src/mesh/author-gates.ts'],
    prepare: (_scene, peer, to) => meet(peer.agent, to.agent),
    say: async ({ agent }, _to, word) => await agent.mesh?.broadcast('data', utf8Encode(word)),
  },
  {
    name: 'mesh: topic',
    doors: ['node/src/mesh/author-gates.ts'],
    prepare: (_scene, peer, to) => meet(peer.agent, to.agent),
    say: async ({ agent }, _to, word) => await agent.mesh?.publish(topic, utf8Encode(word)),
  },
  {
    name: 'group',
    doors: ['groups/src/feature/agent-groups.ts'],
    prepare: enterGroup,
    say: async ({ agent }, _to, word) =>
      await (await agent.group.open(groupName)).send('data', utf8Encode(word)),
  },
  {
    name: 'vault: entry by mail',
    doors: ['node/src/relay/agent-relay.ts'],
    prepare: shareVault,
    say: passOnEntry,
  },
  {
    name: 'neural network protocol',
    doors: ['node/src/agent/agent-nnp.ts'],
    needsCertificate: true,
    say: async ({ agent }, to, word) => {
      const layer = Number(word.split(' ')[1])
      await agent.nnp.connect(to.agent.nnp.addresses[0] as string)
      await agent.nnp.send(to.agent.id, 'forward-data', { layer, values: Float32Array.of(1) })
    },
  },
  {
    name: 'mail through mixes',
    doors: ['node/src/relay/agent-relay.ts'],
    say: ({ agent }, to, word) =>
      agent.send(to.agent.id, 'data', utf8Encode(word), { ...mail, path: 'mix' }),
  },
  {
    name: 'onion route',
    doors: ['fabric/src/intake.ts'],
    say: async ({ agent }, to, word) => {
      await agent.request(to.agent.id, 'data', utf8Encode(word), { timeoutMs, path: 'circuit' })
      await agent.network.onion.unhide(to.agent.id)
    },
  },
  {
    name: 'request through mixes',
    doors: [],
    isOpenToAll: true,
    say: async ({ agent }, to, word) => {
      const signal = AbortSignal.timeout(timeoutMs)
      await agent.network.mix?.request(to.agent.id, 'word', utf8Encode(word), { signal })
    },
  },
  {
    name: 'dark domain of the agent',
    doors: ['fabric/src/intake.ts'],
    isOpenToAll: true,
    say: ({ agent }, _to, word, shop) =>
      agent.request(darkNameOf(shop.agent), 'data', utf8Encode(word), { timeoutMs }),
  },
]

async function enterMulticast(agent: NodeAgent, owner: NodeAgent): Promise<void> {
  const signal = AbortSignal.timeout(timeoutMs)
  const group = await agent.joinMulticastGroup<Uint8Array>(owner.id, multicastName, { signal })
  multicastGroups.set(agent, group)
}

/** Both are in the mesh, and know it of each other. */
async function meet(peer: NodeAgent, to: NodeAgent): Promise<void> {
  const knows = (one: NodeAgent, other: NodeAgent) => one.mesh?.member(other.id)?.state === 'alive'
  await eventually(() => knows(peer, to) && knows(to, peer), {
    what: `${peer.name} in the mesh`,
    withinMs: 60_000,
  })
}

/** Carol has a group with the listener in it, and asks the peer in. */
async function enterGroup({ carol }: Scene, { agent }: Peer): Promise<void> {
  const group = await carol.group.open(groupName)
  await group.invite(agent.id)
  await eventually(async () => (await agent.group.invitations()).length > 0)
  await agent.group.join(groupName, { signal: AbortSignal.timeout(patientMs(20_000)) })
}
