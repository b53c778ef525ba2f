// Turns the rows into contests. Each row gets fresh processes, which end before the next row begins.

import { type BenchOptions, type Contender, type Contest, costOf, type Metric } from '../harness.ts'
import type { Hosts } from '../peers/host.ts'
import { temporaryFolder } from '../peers/temporary.ts'
import { findProgram, isRivalName, whyMissing } from '../rivals/rivals.ts'
import { openNatsBench } from './nats-bench.ts'
import { entrants, natsBench, type RivalTitle, type Row, rows } from './rows.ts'
import { openTeam, type Stage, type Team } from './team.ts'

const turnMs = 500
const sustainedMs = 5_000
const quickMs = 50
/** R057. */
const roundTripUsMax = 100

export async function* agentContests(
  hosts: Hosts,
  options: BenchOptions,
  all: readonly Row[] = rows,
): AsyncGenerator<Contest> {
  const { only = '', isQuick = false, note } = options
  const asked = all.filter(({ title }) => title.includes(only))
  const present = new Set(asked.flatMap(({ rivals }) => rivals))
  for (const rival of present) {
    const reason = whyAbsent(rival)
    if (reason === undefined) continue
    present.delete(rival)
    note?.(`${rival} is left out: ${reason}`)
  }
  const folder = temporaryFolder()
  for (const row of asked) {
    const names = ['myelin' as const, ...row.rivals.filter((rival) => present.has(rival))]
    await using opened = new AsyncDisposableStack()
    const stage = { hosts, folder, traffic: row.traffic }
    const opening = names.map(async (name) => opened.use(await open(name, stage)))
    // If one fails, the others still have to be closed.
    await Promise.allSettled(opening)
    const teams = await Promise.all(opening)
    yield {
      title: row.title,
      metrics: metricsOf(row),
      contenders: names.map((name, i) => contenderOf(name, teams[i] as Team, { row, isQuick })),
      ...(row.isSustained && { roundsMax: 1 }),
    }
  }
}

function whyAbsent(rival: RivalTitle): string | undefined {
  if (rival !== natsBench) {
    const { product } = entrants[rival]
    return isRivalName(product) ? whyMissing(product) : undefined
  }
  const lacking = ['nats', 'nats-server'].find((program) => findProgram(program) === undefined)
  return lacking && `there is no ${lacking} on the PATH`
}

function open(name: RivalTitle | 'myelin', stage: Stage): Promise<Team> {
  if (name === natsBench) return openNatsBench(stage)
  return openTeam(name === 'myelin' ? { product: 'myelin' } : entrants[name], stage)
}

function metricsOf({ title, unit, traffic, goals = [], costGoals = [] }: Row): Metric[] {
  const metrics = [
    { metric: title, unit, goals },
    { ...costOf(title), goals: costGoals },
  ]
  if (traffic.call !== 'request' || traffic.inFlight !== undefined) return metrics
  const roundTrip = `${title}: round trip, p50`
  return [...metrics, { metric: roundTrip, unit: 'µs', goals: [{ atMost: roundTripUsMax }] }]
}

function contenderOf(
  name: string,
  team: Team,
  { row, isQuick }: { readonly row: Row; readonly isQuick: boolean },
): Contender {
  let isWarm = false
  const sample = async () => {
    // The receivers share the processors while each of them compiles its code.
    const warmUpMs = (row.turnMs ?? turnMs) * (row.traffic.receivers ?? 1)
    const measuredMs = row.isSustained ? sustainedMs : (row.turnMs ?? turnMs)
    const fullMs = isWarm ? measuredMs : warmUpMs
    isWarm = true
    const { perSecond, processorUs, callUs } = await team.turn(isQuick ? quickMs : fullMs)
    return [perSecond, processorUs, callUs]
  }
  return { name, sample }
}
