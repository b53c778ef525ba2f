// A listener and one peer, without others that could carry for them. An agent is in one cluster and
// one register only, and members pass on what they may read, so the tables of features need a pair
// for each kind of peer.

import { type Store, utf8Decode } from '@myelin/base'
import { memoryStore, systemRandom } from '@myelin/base/system'
import type { Policy } from '@myelin/guard'
import { openHomeKey } from '@myelin/identity'
import { createAgent, type NodeAgent } from '@myelin/node'
import { befriend, common, type Listener, type Peer, policy, type Scene, trust } from './scene.ts'
import { reachSoon, type State } from './states.ts'

export interface Pair {
  readonly listener: NodeAgent
  readonly peer: NodeAgent
  /** What features have opened. It is closed before the agents. */
  readonly opened: AsyncDisposableStack
}

/** What one of the two does to the other. */
export interface Feature {
  readonly name: string
  open(pair: Pair): Trial | Promise<Trial>
}

export interface Trial {
  /** Does everything that is needed for the word to arrive. It may be called again. */
  say(word: string): Promise<unknown>
  has(word: string): boolean | Promise<boolean>
  /** For a feature whose receiver also asks for news, at times that it chooses. */
  readonly fetching?: {
    /** Sends a request of the feature to the receiver. Rejects if it is refused. */
    push(): Promise<unknown>
    /** Makes the receiver ask now. */
    fetch(): Promise<unknown>
  }
}

const narrow = ['echo', 'mesh-*', 'relay-*']
const narrowBothWays: Policy = { ...policy, guest: { sends: narrow, receives: narrow } }
const ownerFile = 'assistants.key'
let pairs = 0

/** Collects the words in payloads. */
export function words(): { note(said: { payload: unknown }): void; has(word: string): boolean } {
  const noted = new Set<string | undefined>()
  return {
    note: ({ payload }) => void noted.add(utf8Decode(payload as Uint8Array)),
    has: (word) => noted.has(word),
  }
}

export async function openPair(
  scene: Scene,
  state: State,
  opened: AsyncDisposableStack,
): Promise<{ readonly pair: Pair; readonly peer: Peer; readonly to: Listener }> {
  pairs += 1
  const number = pairs
  const { certificate, ...options } = state.options?.(scene) ?? {}
  const [ours, theirs] = await storesOfOneOwner()
  const settings = (name: string, store: Store) => ({
    ...common,
    store,
    leases: { useCluster: false },
    mesh: { ...common.mesh, ...options.mesh },
    listen: [`/memory/pair-${name}-${number}`, '/ip4/127.0.0.1/udp/0'],
  })
  const openListener = async () => {
    if (state.domain === 'listener') return await scene.domain(`listener-${number}`, ours)
    const certificates = { admission: state.isStrict ? 'require' : 'accept' } as const
    const own = { ...settings('listener', ours), policy: narrowBothWays, certificates }
    return (await scene.swarm.agent(`listener-${number}`, own)).agent
  }
  const openPeer = async (): Promise<Peer> => {
    const [name, own] = [`peer-${number}`, { ...options, ...settings('peer', theirs), dtn: {} }]
    if (certificate !== undefined) {
      const certified = await scene.swarm.agent(name, { ...own, ...certificate })
      return { agent: certified.agent, certified }
    }
    if (state.domain === 'peer')
      return { agent: await scene.domain(name, theirs), certified: undefined }
    const agent = await createAgent({ name, ...own })
    opened.defer(() => agent.close({ drainMs: 0 }))
    return { agent, certified: undefined }
  }
  const [listener, peer] = [await openListener(), await openPeer()]
  const to = { agent: listener, heard: new Map() }
  await trust(peer.agent, listener.id)
  if (state.domain === undefined) {
    peer.agent.learn({ agent: listener.id, addresses: listener.addresses.slice(0, 1) })
    listener.learn({ agent: peer.agent.id, addresses: peer.agent.addresses.slice(0, 1) })
  } else {
    const caller = state.domain === 'peer' ? listener : peer.agent
    for (const hop of scene.hops) await befriend(caller, hop)
    caller.mesh?.join(scene.hops.map(({ addresses }) => addresses[0] as string))
    await reachSoon(state, peer.agent, listener)
  }
  await state.begin?.(scene, peer, to)
  return { pair: { listener, peer: peer.agent, opened }, peer, to }
}

/** Two machines of one person need no acceptance, so only the judgement stands between them. */
async function storesOfOneOwner(): Promise<readonly [Store, Store]> {
  const [one, other] = [memoryStore(), memoryStore()]
  await openHomeKey({ store: one, path: ownerFile, passphrase: undefined, random: systemRandom })
  await other.put(ownerFile, (await one.get(ownerFile)) as Uint8Array)
  return [one, other]
}
