// In each round something happens to one server, and lasts until every agent has got on without it.

import { mishaps, type Servers } from './servers.ts'
import { pauseMsMax } from './stores.ts'
import type { Pauses, Workers } from './workers.ts'

/** How long a round waits for the agents at all, in ms. */
const waitMsMax = 60_000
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
    const standings = await servers.whole()
    await workers.pauses(waitMsMax)
    const waited = `after ${seconds(performance.now() - healedMs)} s`
    if (number % roundsForKeys === 0) workers.renewKeys()
    const [mishap, begin] = kinds[number % kinds.length] as (typeof kinds)[number]
    // Each mishap meets the leader in one round of four.
    const at =
      (standings.findIndex(({ leadsValues }) => leadsValues) + [0, 1, 2, 1][number % 4]!) % 3
    const end = await begin(servers.all[at] as Servers['all'][number])
    const pauses = await workers.pauses(waitMsMax)
    end()
    const isGone = mishap !== 'cut off from the agents'
    const isElection = isGone && standings[at]?.leadsValues === true
    const isSlowList = isElection || (isGone && standings[at]?.leadsConsumers === true)
    const name = `round ${number + 1}, ${isElection ? 'the leader' : 'a server'} ${mishap}`
    const over = (what: string, ms: number, isSlow: boolean) =>
      ms > (isSlow ? servers.store.electionMs : pauseMsMax)
        ? [`${name}: ${what} paused for ${seconds(ms)} s`]
        : []
    const { callsMs, listsMs } = pauses
    const late = [...over('calls', callsMs, isElection), ...over('lists', listsMs, isSlowList)]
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
