// Random histories of trust, roles, blocks, certificates, loans and removals, with a message after each step by some way, held
// against a model that fits on a page. Same seed, same histories.

import assert from 'node:assert/strict'
import { utf8Encode } from '@myelin/base'
import { systemClock, systemRandom } from '@myelin/base/system'
import { encodeMailBatch } from '@myelin/fabric'
import { issueAccessToken } from '@myelin/guard'
import { type AgentKeys, sealMail, signEnvelope } from '@myelin/identity'
import { everybody } from '@myelin/mesh'
import { localControl, type NodeAgent } from '@myelin/node'
import { eventually, patientMs, SeededRandom } from '@myelin/testkit'
import { mailTypeName } from '@myelin/wire'
import { mailPriorities } from '../../../fabric/src/mailbox/ports.ts'
import { encodeGossip } from '../../../mesh/src/gossip/message.ts'
import type { CertifiedAgent } from '../certified-swarm.ts'
import { openScene, type Scene, trust } from './scene.ts'

/** What alice knows of one peer. */
interface Model {
  role: 'member' | 'guest' | undefined
  isRemoved: boolean
  isBlocked: boolean
  isRevoked: boolean
  hasLoan: boolean
  isLenderTrusted: boolean
}

export interface Player {
  readonly agent: NodeAgent
  certified: CertifiedAgent
  readonly keys: AgentKeys
  readonly model: Model
  sequence: number
}

export interface Play {
  readonly scene: Scene
  readonly lender: CertifiedAgent
  readonly player: Player
}

/** A certificate of the authority lets in as a member; the lender lends all that a member may. */
function isHeard(model: Model): boolean {
  const { role, isRemoved, isBlocked, isRevoked, hasLoan, isLenderTrusted } = model
  if (isRemoved || isBlocked || isRevoked) return false
  return role !== 'guest' || (hasLoan && isLenderTrusted)
}

type Step = (play: Play) => Promise<unknown>

const steps: Readonly<Record<string, Step>> = {
  trust: async ({ scene: { alice }, player: { agent, model } }) => {
    await trust(alice.agent, agent.id)
    Object.assign(model, { role: 'member', isRemoved: false })
  },
  'narrow the role': async ({ scene: { alice }, player: { agent, model } }) => {
    await trust(alice.agent, agent.id, ['guest'])
    Object.assign(model, { role: 'guest', isRemoved: false })
  },
  remove: async ({ scene: { alice }, player: { agent, model } }) => {
    await using control = localControl({ agent: alice.agent, clock: systemClock })
    await control.call('trust-remove', { agent: agent.id })
    Object.assign(model, { role: undefined, isRemoved: true, isBlocked: false, hasLoan: false })
  },
  block: async ({ scene: { alice }, player: { agent, model } }) => {
    alice.agent.access.guard.restraints.put(agent.id, 'block', 600_000, 'a test')
    if (!model.isRemoved) model.isBlocked = true
  },
  lift: async ({ scene: { alice }, player: { agent, model } }) => {
    alice.agent.access.guard.restraints.lift(agent.id)
    Object.assign(model, { isBlocked: false, isRemoved: false })
  },
  revoke: async ({ scene, player: { certified, model } }) => {
    if (model.isRevoked) return
    await scene.swarm.revoke(certified, scene.alice.agent.certificates.verifier as never)
    model.isRevoked = true
  },
  'renew the certificate': async ({ scene, player }) => {
    const { agent, certified, model } = player
    // Nobody looks at the certificate of an agent that is blocked: it would be news later.
    if (!model.isRevoked || model.isRemoved || model.isBlocked) return
    const issued = await scene.swarm.issue(agent.name, certified.keys)
    player.certified = { ...certified, ...issued }
    agent.certificates.show({ chain: issued.chain })
    // It is known from the next session on.
    await inSession(agent, scene.alice.agent)
    model.isRevoked = false
  },
  lend: async ({ scene: { alice }, lender, player: { agent, model } }) => {
    const notBeforeMs = Date.now()
    const token = await issueAccessToken(lender.keys, {
      holder: agent.id,
      roles: ['owner'],
      notBeforeMs,
      expiresMs: notBeforeMs + 3_600_000,
    })
    if (!model.isLenderTrusted || model.isRemoved || model.isBlocked || model.isRevoked) return
    await inSession(agent, alice.agent, () => agent.showAccessToken(alice.agent.id, token))
    model.hasLoan = true
  },
  'remove the lender': async ({ scene: { alice }, lender, player: { model } }) => {
    await alice.agent.trust.remove(lender.agent.id)
    Object.assign(model, { isLenderTrusted: false, hasLoan: false })
  },
  'trust the lender': async ({ scene: { alice }, lender, player: { model } }) => {
    await trust(alice.agent, lender.agent.id, ['owner'])
    model.isLenderTrusted = true
  },
}

/** Resolves when alice has decided. */
export type Say = (play: Play, word: string) => Promise<unknown>

export const sayings: Readonly<Record<string, Say>> = {
  'a request': ({ scene: { alice }, player: { agent } }, word) => ask(agent, alice.agent, word),
  'a request in a new session': async ({ scene: { alice }, player: { agent } }, word) => {
    await agent.disconnect(alice.agent.id)
    await ask(agent, alice.agent, word)
  },
  'sealed mail': async ({ scene: { alice, carol }, player }, word) => {
    const { keys } = player
    player.sequence += 1
    const times = { createdMs: Date.now(), expiresMs: Date.now() + 60_000 }
    const mail = {
      id: systemRandom.fill(new Uint8Array(16)),
      type: 'data',
      priority: 'normal',
      sequence: player.sequence,
      ...times,
      receipt: 'none',
      isKeyed: false,
      payload: utf8Encode(word),
    } as const
    const floors = mailPriorities.map(() => player.sequence)
    const epoch = keys.publicKey.slice(0, 8)
    const batch = { from: keys.agent, to: alice.agent.id, epoch, floors, mails: [mail] }
    const payload = encodeMailBatch(batch)
    const id = systemRandom.fill(new Uint8Array(16))
    const letter = { id, type: mailTypeName, payload, ...times }
    const options = { signer: keys, record: alice.agent.record(), random: systemRandom }
    const sealed = (await sealMail(letter, options)) as Uint8Array
    const fault = await alice.agent.relay?.take(sealed, carol.id)
    if (fault !== undefined) throw new Error(fault)
  },
  'a broadcast': async ({ scene: { alice, carol }, player: { agent, keys, model } }, word) => {
    const isMember = () => alice.agent.mesh?.member(agent.id)?.state === 'alive'
    // Who was shut out is out of the mesh, too, and comes back with a later session. Members compare what they know only so
    // often, so one that comes and goes a hundred times a minute says it otherwise.
    if (isHeard(model) && !isMember()) {
      await ask(agent, alice.agent, word)
      return
    }
    const envelope = await signEnvelope(
      {
        version: 1,
        id: systemRandom.fill(new Uint8Array(16)),
        from: keys.publicKey,
        to: everybody,
        type: 'data',
        timestampMs: Date.now(),
        payload: utf8Encode(word),
      },
      keys,
    )
    const before = broadcasts(alice.agent)
    const message = encodeGossip({ kind: 'message', envelope })
    await carol.send(alice.agent.id, 'mesh-gossip', message)
    await eventually(() => broadcasts(alice.agent) > before, {
      what: 'a broadcast',
      withinMs: 60_000,
    })
  },
}

function ask(agent: NodeAgent, to: NodeAgent, word: string): Promise<unknown> {
  return inSession(agent, to, () =>
    agent.request(to.id, 'data', utf8Encode(word), { timeoutMs: patientMs(5_000) }),
  )
}

/** Does something in a session. Who asks for one gets it, however often it was refused before. */
async function inSession(
  agent: NodeAgent,
  to: NodeAgent,
  act: () => Promise<unknown> = async () => {},
): Promise<unknown> {
  // Sessions may have ended with an earlier step, and their end be on its way.
  for (let left = 3; ; left -= 1) {
    try {
      await agent.connect(to.id)
      await agent.ping(to.id)
      return await act()
    } catch (error) {
      const { code } = error as { readonly code?: unknown }
      if (left <= 0 || !String(code).startsWith('SESSION_')) throw error
    }
  }
}

const isArrival: ReadonlySet<string> = new Set(['delivered', 'refused'])

/** What came, whether it was heard or not. */
function broadcasts({ metrics }: NodeAgent): number {
  const family = metrics.families().find(({ name }) => name === 'myelin_mesh_messages')
  const came = family?.samples.filter(({ labels }) => isArrival.has(String(labels.event)))
  return came?.reduce((sum, { value }) => sum + value, 0) ?? 0
}

export interface Histories {
  readonly messages: number
  readonly heard: number
}

const playersMax = 4

/** Throws where alice and the model differ, with the history that led there. */
export async function runHistories({
  count,
  seed,
}: {
  readonly count: number
  readonly seed: number
}): Promise<Histories> {
  await using scene = await openScene()
  const lender = await scene.swarm.agent('lender', { listen: [] })
  const players: Player[] = []
  for (let i = 0; i < playersMax; i += 1) players.push(await enter(scene, `player-${i}`))
  const total = { messages: 0, heard: 0 }
  for (let number = 0; number < count; number += 1) {
    const random = new SeededRandom(`${seed}/${number}`)
    const player = random.pick(players)
    const play = { scene, lender, player }
    await begin(play)
    const history: string[] = []
    for (let left = random.between(3, 8); left > 0; left -= 1) {
      const name = random.pick(Object.keys(steps))
      history.push(name)
      await steps[name]?.(play)
      const way = random.pick(Object.keys(sayings))
      const word = `${number} ${left}`
      await sayings[way]?.(play, word).catch(
        (e) => process.env.RIGHTS_DEBUG && console.log(way, e.message),
      )
      const wasHeard = await hears(scene, word, isHeard(player.model))
      total.messages += 1
      if (wasHeard) total.heard += 1
      const story = `seed ${seed}/${number}: ${history.join(', ')}; then ${way}`
      assert.equal(wasHeard, isHeard(player.model), story)
    }
  }
  return total
}

/** Alice has decided; handing a message on takes her a moment. */
async function hears({ alice }: Scene, word: string, isExpected: boolean): Promise<boolean> {
  // Silence is an answer too: the caller compares it with what was expected.
  const withinMs = isExpected ? 3_000 : 10
  await eventually(() => alice.heard.has(word), { withinMs }).catch(() => {})
  return alice.heard.delete(word)
}

export async function enter(scene: Scene, name: string, isAlone = false): Promise<Player> {
  const { agent, certified } = await scene.peer(name, { certificate: {}, isAlone })
  if (certified === undefined) throw new Error('a player has a certificate')
  await agent.connect(scene.alice.agent.id)
  const { mesh } = scene.alice.agent
  if (!isAlone)
    await eventually(() => mesh?.member(agent.id)?.state === 'alive', {
      what: `${name} in the mesh`,
      withinMs: 60_000,
    })
  const model: Model = {
    role: undefined,
    isRemoved: false,
    isBlocked: false,
    isRevoked: false,
    hasLoan: false,
    isLenderTrusted: true,
  }
  return { agent, certified, keys: certified.keys, model, sequence: 0 }
}

/** The peer has a certificate and nothing else; the lender may lend. */
async function begin(play: Play): Promise<void> {
  for (const name of ['remove', 'lift', 'renew the certificate', 'trust the lender'])
    await steps[name]?.(play)
}
