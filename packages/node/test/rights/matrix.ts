// Every way in, tried by a peer in every state: who is heard, and why others are not. The outcome is printed in the docs.

import { withDeadline } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { eventually } from '@myelin/testkit'
import { type Listener, openScene, type Peer, type Scene } from './scene.ts'
import { type State, states } from './states.ts'
import { type Way, ways } from './ways.ts'

export interface Cell {
  readonly way: string
  readonly state: string
  /** `-`: the peer has not what the way needs. */
  readonly outcome: 'heard' | 'refused' | '-'
  /** Whose message it was taken for is another agent than the one that sent it. */
  readonly isMistaken: boolean
}

export interface Matrix {
  readonly cells: readonly Cell[]
  /** Why the judge refuses a peer in a state, or `heard`, or what the gate says. */
  readonly reasons: ReadonlyMap<string, string>
}

interface Case {
  readonly state: State
  readonly peer: Peer
  readonly to: Listener
}

const enteringMax = 4
/** Who is refused may wait for an answer that never comes. */
const sayMs = 10_000
const sayRefusedMs = 1_000
/** Messages that are refused make no sound: so long they had to come after those that are heard, in ms. */
const graceMs = 500

export async function runMatrix(): Promise<Matrix> {
  await using scene = await openScene()
  const cases = await enterAll(scene)
  await Promise.all(cases.map(({ state, peer, to }) => state.change?.(scene, peer, to)))
  const reasons = new Map(cases.map((one) => [one.state.name, reasonOf(one)]))
  await Promise.all(cases.map(sayAll))
  await Promise.all(cases.filter(isHeard).map(awaitAll))
  await new Promise((resolve) => setTimeout(resolve, graceMs))
  return { reasons, cells: cases.flatMap((one) => ways.map((way) => cellOf(way, one))) }
}

/** A few at a time: all at once keep each other waiting until their handshakes have taken too long. */
async function enterAll(scene: Scene): Promise<Case[]> {
  const cases: Case[] = []
  const waiting = states.entries()
  const enterWaiting = async () => {
    for (const [index, state] of waiting) cases[index] = await enter(scene, state)
  }
  await Promise.all(Array.from({ length: enteringMax }, enterWaiting))
  return cases
}

async function enter(scene: Scene, state: State): Promise<Case> {
  const to = state.isStrict ? scene.strict : scene.alice
  const name = state.name.replaceAll(' ', '-')
  const peer = await scene.peer(name, state.options?.(scene))
  await state.begin?.(scene, peer, to)
  for (const way of ways) await way.prepare?.(scene, peer, to)
  return { state, peer, to }
}

/** A member that got no time to answer counts as gone until it is heard again. */
const triesMax = 60

async function sayAll(one: Case): Promise<void> {
  for (const way of waysOf(one)) await say(one, way)
}

async function say(one: Case, way: Way): Promise<void> {
  const said = way.say(one.peer, one.to, wordOf(way, one.state))
  const timeoutMs = isHeard(one) ? sayMs : sayRefusedMs
  await withDeadline(said, { clock: systemClock, timeoutMs, what: way.name }).catch(() => {})
}

/** Waits for all that has to be heard. What got lost on a busy machine is said again. */
async function awaitAll(one: Case): Promise<void> {
  for (const way of waysOf(one)) {
    const isThere = () => one.to.heard.has(wordOf(way, one.state))
    for (let tries = 0; !isThere() && tries < triesMax; tries += 1) {
      await new Promise((resolve) => setTimeout(resolve, graceMs))
      if (!isThere()) await say(one, way)
    }
    await eventually(isThere, { what: `${way.name}, ${one.state.name}`, withinMs: 60_000 })
  }
}

function isHeard({ state }: Case): boolean {
  return state.expected === 'heard'
}

function waysOf({ peer }: Case): readonly Way[] {
  return ways.filter(({ needsCertificate }) => !needsCertificate || peer.certified !== undefined)
}

function cellOf(way: Way, one: Case): Cell {
  const { state, peer, to } = one
  const from = to.heard.get(wordOf(way, state))
  const isTried = waysOf(one).includes(way)
  return {
    way: way.name,
    state: state.name,
    outcome: !isTried ? '-' : from === undefined ? 'refused' : 'heard',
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
  const number = ways.indexOf(way) * states.length + states.indexOf(state)
  return way.needsCertificate ? `nnp ${number}` : `word ${number}`
}
