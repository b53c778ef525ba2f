// In each round something happens to one server, and lasts until every agent has got on without it.

import { setTimeout as sleep } from 'node:timers/promises'
import { mishaps, type Servers } from './servers.ts'
import { pauseMsMax } from './stores.ts'
import type { Pauses, Workers } from './workers.ts'

/** How long a round waits for the agents at all, in ms. */
const waitMsMax = 60_000
/** How long a server stays away that has the only copy of the values, in ms. */
const withoutCopyMs = 3000
/** Each mishap meets the leader in one round of four. */
const placesFromLeader = [0, 1, 2, 1]
/** Fresh keys after so many rounds keep the search for an order short. */
const roundsForKeys = 2

export interface Round extends Pauses {
  readonly mishap: string
  /** Whether the other servers had to elect a leader for the values. */
  readonly isElection: boolean
  /** What has taken longer than it may. */
  readonly late: readonly string[]
}

export interface RoundsOptions {
  readonly servers: Servers
  readonly workers: Workers
  readonly count: number
  tell(line: string): void
}

export async function playRounds(options: RoundsOptions): Promise<readonly Round[]> {
  const { servers, workers, count, tell } = options
  const kinds = Object.entries(mishaps)
  const rounds: Round[] = []
  for (let number = 0; number < count; number += 1) {
    const healedMs = performance.now()
    await workers.pauses(waitMsMax)
    const standings = await servers.whole()
    const waited = `after ${seconds(performance.now() - healedMs)} s`
    if (number % roundsForKeys === 0) workers.renewKeys()
    const [mishap, begin] = kinds[number % kinds.length] as (typeof kinds)[number]
    const leader = standings.findIndex(({ leadsValues }) => leadsValues)
    const at = (Math.max(0, leader) + (placesFromLeader[number % 4] ?? 0)) % 3
    const end = await begin(servers.all[at] as Servers['all'][number])
    const isGone = mishap !== 'cut off from the agents'
    if (isGone && standings[at]?.isOnlyCopy) {
      // Nothing can go on before it is back, but nothing may go wrong either.
      await sleep(withoutCopyMs)
      end()
      tell(`round ${number + 1}, the only copy ${mishap} ${waited}`)
      continue
    }
    const pauses = await workers.pauses(waitMsMax)
    end()
    const isElection = isGone && standings[at]?.leadsValues === true
    const name = `round ${number + 1}, ${isElection ? 'the leader' : 'a server'} ${mishap}`
    const { callsMs, listsMs } = pauses
    const pauseMs = Math.max(callsMs, listsMs)
    const isLate = pauseMs > (isElection ? servers.store.electionMs : pauseMsMax)
    const late = isLate ? [`${name}: the calls paused for ${seconds(pauseMs)} s`] : []
    rounds.push({ ...pauses, mishap, isElection, late })
    tell(`${name} ${waited}: calls ${seconds(callsMs)} s, lists ${seconds(listsMs)} s`)
  }
  await servers.whole()
  return rounds
}

/** The pauses of the slowest agent, by kind of round. */
export function timeTable(rounds: readonly Round[]): readonly string[] {
  const groups = Map.groupBy(rounds, ({ isElection }) => (isElection ? 'with' : 'without'))
  return [...groups].map(([word, group]) => {
    const spread = (times: readonly number[]) => {
      const sorted = times.toSorted((a, b) => a - b)
      return `median ${seconds(sorted[sorted.length >> 1] ?? 0)} s, longest ${seconds(sorted.at(-1) ?? 0)} s`
    }
    const calls = spread(group.map(({ callsMs }) => callsMs))
    const lists = spread(group.map(({ listsMs }) => listsMs))
    return `${group.length} rounds ${word} an election: calls paused ${calls}; lists ${lists}`
  })
}

function seconds(ms: number): string {
  return (ms / 1000).toFixed(1)
}
