// Every way in, tried by a peer in every state: who is heard, and why others are not. The outcome is printed in the docs.

import { setTimeout } from 'node:timers/promises'
import { attempt, graceMs, insist, inTurns } from './attempts.ts'
import { type FeatureCells, runFeatures } from './feature-matrix.ts'
import { hearing, type Listener, openScene, type Peer, type Scene } from './scene.ts'
import { isExpected, reach, reachSoon, type State, states } from './states.ts'
import { type Way, ways } from './ways.ts'

export interface Cell {
  readonly way: string
  readonly state: string
  /** `-`: the peer has not what the way needs. */
  readonly outcome: 'heard' | 'refused' | '-'
  readonly isExpected: boolean
  /** Whose message it was taken for is another agent than the one that sent it. */
  readonly isMistaken: boolean
}

export interface Matrix extends FeatureCells {
  readonly cells: readonly Cell[]
  /** Why the judge refuses a peer in a state, or `heard`, or what the gate says. */
  readonly reasons: ReadonlyMap<string, string>
}

interface Case {
  readonly state: State
  readonly peer: Peer
  readonly to: Listener
  /** A dark domain, which does not know whom the listener trusts. */
  readonly shop: Listener
}

export async function runMatrix(): Promise<Matrix> {
  const { cells, reasons } = await runWays()
  return { cells, reasons, ...(await runFeatures()) }
}

async function runWays(): Promise<Pick<Matrix, 'cells' | 'reasons'>> {
  await using scene = await openScene({ hasHops: true })
  const shop = await hearing(await scene.domain('shop'), true)
  const cases = await inTurns(states, (state) => enter(scene, state, shop))
  await Promise.all(cases.map(({ state, peer, to }) => state.change?.(scene, peer, to)))
  const reasons = new Map(cases.map((one) => [one.state.name, reasonOf(one)]))
  await Promise.all(cases.map(sayAll))
  await Promise.all(cases.map(awaitAll))
  await setTimeout(graceMs)
  return { reasons, cells: cases.flatMap((one) => ways.map((way) => cellOf(way, one))) }
}

async function enter(scene: Scene, state: State, shop: Listener): Promise<Case> {
  const to = state.domain === 'listener' ? shop : state.isStrict ? scene.strict : scene.alice
  const name = state.name.replaceAll(' ', '-')
  const peer =
    state.domain === 'peer'
      ? { agent: await scene.domain(name), certified: undefined }
      : await scene.peer(name, state.options?.(scene))
  await state.begin?.(scene, peer, to)
  if (state.domain !== undefined) await reachSoon(state, peer.agent, to.agent)
  else for (const way of ways) await way.prepare?.(scene, peer, to)
  return { state, peer, to, shop }
}

async function sayAll(one: Case): Promise<void> {
  for (const way of waysOf(one)) await attempt(() => say(one, way), isExpected(one.state, way))
}

async function say({ state, peer, to, shop }: Case, way: Way): Promise<void> {
  await reach(state, peer.agent, to.agent)
  await way.say(peer, to, wordOf(way, state), shop)
}

/** Waits for all that has to be heard. */
async function awaitAll(one: Case): Promise<void> {
  const isThere = (way: Way) => () => authorOf(way, one) !== undefined
  for (const way of waysOf(one))
    if (isExpected(one.state, way)) await insist(() => say(one, way), isThere(way))
}

function authorOf(way: Way, { state, to, shop }: Case) {
  const word = wordOf(way, state)
  return to.heard.get(word) ?? shop.heard.get(word)
}

function waysOf({ peer }: Case): readonly Way[] {
  return ways.filter(({ needsCertificate }) => !needsCertificate || peer.certified !== undefined)
}

function cellOf(way: Way, one: Case): Cell {
  const { state, peer } = one
  const from = authorOf(way, one)
  const isTried = waysOf(one).includes(way)
  return {
    way: way.name,
    state: state.name,
    outcome: !isTried ? '-' : from === undefined ? 'refused' : 'heard',
    isExpected: isExpected(state, way),
    isMistaken: from !== undefined && from !== 'a member' && from !== peer.agent.id,
  }
}

function reasonOf({ peer, to }: Case): string {
  const { judge } = to.agent.access
  const { id } = peer.agent
  const judgement = judge.of(id)
  if (!judgement.isAdmitted) return judgement.reason
  const verdict = judge.gateOf(id)?.incoming('data', 1) ?? 'forbidden'
  return verdict === 'allowed' ? 'heard' : verdict
}

/** Each is said once. The neural network protocol carries numbers. */
function wordOf(way: Way, state: State): string {
  const number = states.indexOf(state)
  return way.needsCertificate ? `nnp ${number}` : `word ${ways.indexOf(way)} ${number}`
}
