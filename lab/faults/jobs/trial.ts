// One trial of jobs under kills, from the first start to the verdict.

import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describeError } from '@myelin/base'
import { natsServer, redisServer } from '@myelin/fixtures/servers/servers'
import { SeededRandom } from '@myelin/testkit'
import { bundlePrograms } from '../../../scripts/bundle.ts'
import { endOf, judge } from './judge.ts'
import { Kills } from './kills.ts'
import { Ledger } from './ledger.ts'
import { inputOf } from './scene.ts'
import { Mortal, mortalActor, type Store, setScene } from './stage.ts'

export interface TrialOptions {
  readonly store: Store
  readonly jobs: number
  readonly kills: number
  readonly seed: string
  readonly leaseMs: number
  tell?(line: string): void
}

export interface Verdict {
  readonly faults: readonly string[]
  readonly figures: readonly string[]
  /** It stays if there are faults. */
  readonly folder: string
}

const brokers = {
  redis: () => redisServer(),
  nats: () => {
    // Version 2.9 does not start with this setting.
    const isOld = /v2\.9\./.test(execFileSync('nats-server', ['--version'], { encoding: 'utf8' }))
    return natsServer(undefined, '', isOld ? '' : 'sync_interval: always')
  },
}
let bundling: Promise<string> | undefined

export async function trial(options: TrialOptions): Promise<Verdict> {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-jobs-'))
  const verdict = await play(options, folder)
  if (verdict.faults.length === 0) rmSync(folder, { recursive: true })
  return verdict
}

async function play(options: TrialOptions, folder: string): Promise<Verdict> {
  const { store, jobs, seed, leaseMs, tell = () => {} } = options
  bundling ??= bundlePrograms({ 'jobs-actor': 'lab/faults/jobs/actor.ts' })
  const program = join(await bundling, 'jobs-actor.mjs')
  // The actors start hundreds of times.
  process.env.NODE_COMPILE_CACHE ??= join(await bundling, 'compiled')
  await using server = store === 'redis' || store === 'nats' ? await brokers[store]() : undefined
  const scene = await setScene({ folder, store, broker: server, leaseMs })
  using ledger = new Ledger(scene)
  let order = { upTo: 0 }
  const actors = scene.actors.map((one) =>
    mortalActor(one, { program, folder, order: () => order }),
  )
  const broker = server && new Mortal({ name: store, role: 'keeper' }, server)
  if (broker !== undefined) broker.state = 'up'
  const release = (upTo: number) => {
    order = { upTo }
    for (const { role, process } of actors) if (role === 'submitter') process.order(order)
  }
  const random = new SeededRandom(seed)
  const kills = new Kills({ actors, broker, ledger, random, leaseMs, release, tell })
  // A frozen worker would not notice that this process has gone.
  const killAll = () => Promise.all([...actors, broker].map((one) => one?.kill()))
  process.once('exit', killAll)
  const broken = await kills.play(jobs, options.kills).catch(describeError)
  await killAll()
  process.off('exit', killAll)
  ledger.catchUp()
  const faults = broken === undefined ? judge(ledger, jobs) : [...ledger.faults, broken]
  return { faults, figures: figuresOf(ledger, kills), folder }
}

function figuresOf(ledger: Ledger, kills: Kills): string[] {
  const { counts, hits, freezes, timedKills } = kills
  const ends = [...ledger.confirmed.keys()].map((id) => endOf(ledger, id))
  const count = (state: string) => ends.filter((end) => end?.state === state).length
  const lost = [...ledger.confirmed].filter(
    ([id, number]) =>
      endOf(ledger, id)?.state === 'dead' && !/failing|refused/.test(inputOf(number).kind),
  )
  const attempts = [...ledger.attempts.values()].flat()
  const cut = attempts.filter(({ leftMs }) => leftMs === undefined)
  const stale = attempts.filter(
    (one) => (one.leftMs ?? 0) > (ledger.successorOf(one)?.begunMs ?? Infinity),
  )
  const views = [...ledger.views.values()].flatMap((ofJob) => [...ofJob.values()])
  const sum = (numbers: readonly number[]) => numbers.reduce((total, one) => total + one, 0)
  const times = kills.takeoversMs.toSorted((a, b) => a - b)
  const seconds = (ms?: number) => (ms === undefined ? 'none' : `${(ms / 1000).toFixed(2)} s`)
  return [
    `kills: ${counts.worker} of workers, ${counts.submitter} of submitters, ${counts.keeper} of the keeper or broker; ${hits} while handlers ran; ${freezes} freezes`,
    `jobs: ${ends.length} confirmed, ${count('done')} done, ${count('dead')} dead (${lost.length} only by kills), ${count('cancelled')} cancelled`,
    `attempts: ${attempts.length} begun, ${cut.length} cut by a kill, ${stale.length} stale, of which ${stale.filter(({ hasResult }) => hasResult).length} returned a result`,
    `readers: ${sum(views.map(({ ends }) => ends.length))} ends, ${sum(views.map(({ parts }) => parts.length))} parts, ${sum(views.map(({ rewinds }) => rewinds))} rewinds, ${ledger.resumptions} times from the cursor of an earlier life`,
    `takeover of ${times.length} jobs after ${timedKills} kills: median ${seconds(times[times.length >> 1])}, longest ${seconds(times.at(-1))}`,
  ]
}
