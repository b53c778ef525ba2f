// Features in which both agents take part in the same way, tried through their public API. Each
// gives a trial for either direction.

import type { Assistant } from '@myelin/assistants'
import { emptyBytes, utf8Encode } from '@myelin/base'
import type { NodeAgent } from '@myelin/node'
import { vaults } from '@myelin/vault/feature'
import type { Feature, Pair, Trial } from './pair.ts'

export type Direction = 'sending' | 'receiving'

interface Ends {
  readonly from: NodeAgent
  readonly to: NodeAgent
  readonly pair: Pair
}

const briefly = () => ({ signal: AbortSignal.timeout(3_000) })
const made = new WeakMap<NodeAgent, Map<string, Promise<unknown>>>()

/** Makes something of an agent for both directions. It is tried again after a failure. */
function once<Value>(agent: NodeAgent, what: string, make: () => Promise<Value>): Promise<Value> {
  const own = made.get(agent) ?? new Map<string, Promise<unknown>>()
  made.set(agent, own)
  const making = own.get(what) ?? make()
  own.set(what, making)
  making.catch(() => own.delete(what))
  return making as Promise<Value>
}

function deskOf(agent: NodeAgent, { listener }: Pair): Promise<Assistant> {
  const name = agent === listener ? 'host' : 'visitor'
  return once(agent, 'assistant', () =>
    agent.assistants.join({ name, client: 'test', project: 'shop' }),
  )
}

/** The listener is the founder. */
async function vaultOf(agent: NodeAgent, { listener, peer }: Pair) {
  const founded = await once(listener, 'vault', async () => {
    const vault = await listener.vault.create('board')
    await vault.permit(peer.id, [{ may: ['read', 'write'] }])
    return vault
  })
  return agent === listener ? founded : once(peer, 'vault', () => peer.vault.join('board'))
}

const features: Readonly<Record<string, (ends: Ends) => Trial | Promise<Trial>>> = {
  'vault: offer': ({ from, to }) => ({
    say: (word) =>
      once(from, word, async () => {
        await (await from.vault.create(word)).permit(to.id, [{ may: ['read'] }])
      }),
    has: async (word) => (await to.vault.offers()).some(({ name }) => name === word),
  }),
  'vault: entry': ({ from, to, pair }) => {
    let copy: Awaited<ReturnType<typeof vaultOf>> | undefined
    return {
      say: async (word) => {
        await (await vaultOf(from, pair)).set(word, 1)
        copy = await vaultOf(to, pair)
      },
      has: (word) => copy?.isAwaitingContent === false && copy.get(word) !== undefined,
      fetching: {
        push: () => from.request(to.id, 'vault-parcel', emptyBytes),
        // This duty compares the copies with all connected members, and closes nothing.
        fetch: async () => (await to.features.open(vaults)).end(),
      },
    }
  },
  cluster: async ({ from, to, pair }) => {
    const members = [pair.listener.id, pair.peer.id]
    for (const agent of [from, to]) await once(agent, 'cluster', () => agent.cluster.start(members))
    return {
      say: (word) => from.cluster.put(word, utf8Encode(word)),
      has: async (word) => (await to.cluster.get(word, { isLocal: true })) !== undefined,
    }
  },
  claim: async ({ from, to, pair }) => {
    const members = [pair.listener.id, pair.peer.id]
    for (const agent of [from, to]) await once(agent, 'claims', () => agent.claims.start(members))
    return {
      say: (word) => from.claims.take(word, briefly()),
      has: async (word) => (await to.claims.list()).some(({ name }) => name === word),
    }
  },
  'assistants: roster': async ({ from, to, pair }) => {
    const [author, reader] = [await deskOf(from, pair), await deskOf(to, pair)]
    return {
      say: (task) => author.status({ task }),
      has: async (word) => (await reader.who()).some(({ task }) => task === word),
    }
  },
  'assistants: letter': async ({ from, to, pair }) => {
    const [author, reader] = [await deskOf(from, pair), await deskOf(to, pair)]
    // The name of a machine may be the id of another.
    const address = reader.address.replace(/@.*/, `@${to.id}`)
    return {
      say: (word) =>
        once(from, `letter ${word}`, () => author.send({ to: address, subject: word, text: word })),
      has: async (word) => (await reader.inbox()).letters.some(({ subject }) => subject === word),
    }
  },
  'assistants: lease': async ({ from, to, pair }) => {
    const [author] = [await deskOf(from, pair), await deskOf(to, pair)]
    // The overview leaves out what the cluster has recorded, which is a way of its own.
    const human = await to.assistants.human()
    return {
      say: (pattern) => author.lease({ pattern, forMs: 600_000 }),
      has: async (word) => (await human.overview()).leases.some(({ pattern }) => pattern === word),
    }
  },
}

export function sharedFeatures(direction: Direction): readonly Feature[] {
  return Object.entries(features).map(([name, open]) => ({
    name,
    open: (pair) => {
      const { peer, listener } = pair
      const [from, to] = direction === 'sending' ? [peer, listener] : [listener, peer]
      return open({ from, to, pair })
    },
  }))
}
