// Every feature, tried between a listener and a peer in every state, in both directions.

import assert from 'node:assert/strict'
import { setTimeout } from 'node:timers/promises'
import { attempt, graceMs, insist, inTurns } from './attempts.ts'
import { receiving, sending } from './features.ts'
import { openPair, type Trial } from './pair.ts'
import { openScene, type Scene } from './scene.ts'
import { isExpected, type State, states } from './states.ts'

export interface FeatureCell {
  readonly way: string
  readonly state: string
  readonly outcome: 'heard' | 'refused' | 'fetched'
  readonly isExpected: boolean
}

export interface FeatureCells {
  readonly sending: readonly FeatureCell[]
  readonly receiving: readonly FeatureCell[]
}

interface Try extends Omit<FeatureCell, 'outcome'> {
  readonly direction: keyof FeatureCells
  readonly trial: Trial
  readonly word: string
}

/** For the features to work before the rights change. One that takes longer is tried without a past. */
const preludeMs = 10_000

export async function runFeatures(): Promise<FeatureCells> {
  await using scene = await openScene({ hasHops: true })
  await using opened = new AsyncDisposableStack()
  const entered = await inTurns(states, (state) => enter(scene, state, opened))
  const tries = (await Promise.all(entered.map((change) => change()))).flat()
  await Promise.all(tries.map(carryOut))
  // What is refused is tried once more, now that the machine has time for it.
  await Promise.all(tries.filter((one) => !one.isExpected).map(carryOut))
  await setTimeout(graceMs)
  const cells: Record<keyof FeatureCells, FeatureCell[]> = { sending: [], receiving: [] }
  for (const { direction, trial, word, ...cell } of tries) {
    const { fetched = [] } = states.find(({ name }) => name === cell.state) ?? {}
    const isFetched = direction === 'sending' && fetched.includes(cell.way)
    const outcome = await (isFetched ? judgeFetched : judge)(trial, word)
    cells[direction].push({ ...cell, outcome })
  }
  return cells
}

/** Returns a function that gives the peer its final rights. */
async function enter(
  scene: Scene,
  state: State,
  opened: AsyncDisposableStack,
): Promise<() => Promise<Try[]>> {
  const { pair, peer, to } = await openPair(scene, state, opened)
  const connect = () => attempt(() => pair.peer.connect(pair.listener.id), false)
  await connect()
  const tries: Try[] = []
  for (const direction of ['sending', 'receiving'] as const)
    for (const feature of { sending, receiving }[direction]) {
      const way = feature.name
      const own = { direction, trial: await feature.open(pair), word: `word-${tries.length}` }
      tries.push({
        ...own,
        way,
        state: state.name,
        isExpected: isExpected(state, feature, direction),
      })
    }
  // A peer that loses its rights has used every feature before.
  const prelude = async ({ trial, word }: Try) => {
    const [say, has] = [() => trial.say(`early-${word}`), () => trial.has(`early-${word}`)]
    await attempt(say, true)
    await insist(say, has, preludeMs)
  }
  if (state.change !== undefined) await Promise.all(tries.map(prelude))
  return async () => {
    await state.change?.(scene, peer, to)
    await setTimeout(graceMs)
    await connect()
    return tries
  }
}

async function carryOut({ trial, word, isExpected }: Try): Promise<void> {
  const [say, has] = [() => trial.say(word), () => trial.has(word)]
  await attempt(say, isExpected)
  if (isExpected) await insist(say, has)
}

async function judge(trial: Trial, word: string): Promise<FeatureCell['outcome']> {
  return (await trial.has(word)) ? 'heard' : 'refused'
}

/** The word may be there already or not, depending on a timer, so sending and fetching are tried apart. */
async function judgeFetched(trial: Trial, word: string): Promise<FeatureCell['outcome']> {
  const { push, fetch } = trial.fetching ?? assert.fail('the feature fetches nothing')
  const refusal = await push().then(
    () => undefined,
    (error) => error,
  )
  if (refusal === undefined) return 'heard'
  assert.equal(refusal.code, 'FABRIC_FORBIDDEN')
  await insist(fetch, () => trial.has(word))
  return (await trial.has(word)) ? 'fetched' : 'refused'
}
