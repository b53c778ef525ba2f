// Clusters in the link matrix (design/evidence/networks.md#link-matrix).

import assert from 'node:assert/strict'
import { beside, byStream, noise, split } from '@myelin/fixtures/transfers/payload'
import type { Scene } from '@myelin/fixtures/transfers/scene'
import type { Transfers } from '@myelin/fixtures/transfers/transfer'
import type { NodeAgent } from '@myelin/node'

const three = ['ann', 'bob', 'cem']

type Member = 'leader' | 'follower'

export async function found(
  scene: Scene,
  names: string[],
  tolerates: 'crashes' | 'lies' = 'crashes',
) {
  const all = await scene.agents(names)
  const ids = all.map(({ id }) => id)
  await Promise.all(all.map(({ cluster }) => cluster.start(ids, { tolerates })))
  for (const { cluster } of all) await cluster.put('ready', noise(1))
  const status = () => (all[0] as NodeAgent).cluster.status()
  const { leader, term } = await status()
  return {
    all,
    leader: all.find(({ id }) => id === leader) as NodeAgent,
    follower: all.find(({ id }) => id !== leader) as NodeAgent,
    async requireNoElection() {
      if (scene.link.stallMs === undefined)
        assert.ok((await status()).term === term, 'the transfer has caused an election')
    },
  }
}

async function putAll({ cluster }: NodeAgent, values: Uint8Array[]): Promise<string[]> {
  await Promise.all(values.map((value, at) => cluster.put(`${at}`, value)))
  return Object.keys(values)
}

async function valueAt({ cluster }: NodeAgent, key: string): Promise<Uint8Array> {
  return (await cluster.get(key))?.value ?? assert.fail(`the key ${key} is missing`)
}

const valuesAt = (agent: NodeAgent, keys: string[]) =>
  Promise.all(keys.map((key) => valueAt(agent, key)))

function manyValues(writer: Member, reader: Member) {
  return async (scene: Scene): Promise<void> => {
    const cluster = await found(scene, three)
    await scene.carry(async (payload, receive) => {
      const keys = await putAll(cluster[writer], split(payload, 20_000))
      for (const value of await valuesAt(cluster[reader], keys)) receive(value)
    })
    await cluster.requireNoElection()
  }
}

export const transfers: Transfers = [
  {
    name: 'cluster-value',
    feature: 'cluster',
    // To the leader, and from there to both followers.
    copies: 3,
    async run(scene) {
      const { leader, follower, requireNoElection } = await found(scene, three)
      await scene.carry(async (payload, receive) => {
        await follower.cluster.put('key', payload)
        receive(await valueAt(leader, 'key'))
      })
      await requireNoElection()
    },
  },
  { name: 'cluster-values', feature: 'cluster', copies: 2, run: manyValues('leader', 'follower') },
  {
    name: 'cluster-forwarded',
    feature: 'cluster',
    copies: 3,
    run: manyValues('follower', 'leader'),
  },
  {
    name: 'cluster-snapshot',
    feature: 'cluster',
    async run(scene) {
      const [ann, bob] = await scene.agents(['ann', 'bob'])
      await ann.cluster.start([ann.id])
      await bob.cluster.start([], { from: [ann.id] })
      await scene.carry(async (payload, receive) => {
        const keys = await putAll(ann, split(payload, 100_000))
        await ann.cluster.change([{ kind: 'voter', node: bob.id }])
        for (const value of await valuesAt(bob, keys)) receive(value)
      })
    },
  },
  {
    name: 'cluster-beside-stream',
    feature: 'cluster',
    async run(scene) {
      const { leader, follower, requireNoElection } = await found(scene, ['ann', 'bob'])
      await beside(scene.carry(byStream(leader, follower)), async () => {
        const value = noise(16)
        await follower.cluster.put('key', value)
        assert.deepEqual(new Uint8Array(await valueAt(leader, 'key')), value)
        await scene.sleep(3000)
      })
      await requireNoElection()
    },
  },
  {
    name: 'cluster-byzantine',
    feature: 'cluster',
    // To three members, from the proposer and again from the primary.
    copies: 6,
    async run(scene) {
      const { leader, follower, requireNoElection } = await found(scene, [...three, 'dia'], 'lies')
      await scene.carry(
        async (payload, receive) => {
          const keys = await putAll(follower, split(payload, 1_000_000))
          for (const value of await valuesAt(leader, keys)) receive(value)
        },
        noise(scene.link.payloadBytes / 2),
      )
      await requireNoElection()
    },
  },
]
