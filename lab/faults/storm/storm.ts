// A storm from its beginning to the report: lets everything happen, waits until all is calm, and looks what holds.

import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { SeededRandom } from '@myelin/testkit'
import {
  checkAudit,
  checkMail,
  checkMemory,
  checkPeers,
  checkRevoked,
  heldBy,
  waysOf,
} from './checks/core.ts'
import { checkKept, checkLiars, checkRan, checkRemoved, checkSent } from './checks/items.ts'
import { checkRepeats } from './checks/notes.ts'
import { ManyHands } from './commands.ts'
import { Weather } from './events.ts'
import { Guests } from './guests.ts'
import { keptKinds, sentKinds } from './ledger.ts'
import { Operator, type Spare } from './operator.ts'
import { keepPace, type Paces } from './pace.ts'
import { roles } from './scene.ts'
import { Stage, type StageOptions } from './stage.ts'

/** How long nothing may move once it is calm. */
const patienceMs = 120_000
const lookMs = 2000

type Counts = Readonly<Record<string, number>>

export interface StormReport {
  readonly folder: string
  readonly faults: readonly string[]
  readonly paces: Paces
  /** What the weather did, and what the operator did. */
  readonly events: Counts
  readonly acts: Counts
  /** What was confirmed, by its kind. */
  readonly items: Counts
  /** Items that only a lost machine had. */
  readonly excused: number
  /** Mails by who had them first. */
  readonly ways: Counts
  readonly renewed: number
  readonly revoked: number
  readonly trusted: number
  /** What the agent that lived through it held in each third, in bytes. */
  readonly held: readonly number[]
}

interface Troubles {
  readonly weather: Weather
  readonly operator: Operator
  readonly hands: ManyHands
  readonly guests: Guests
}

export async function storm(options: StageOptions): Promise<StormReport> {
  const stage = await Stage.set(options)
  const random = new SeededRandom(options.seed)
  const operator = new Operator(stage, random.fork('operator'))
  const spare = await operator.meet().catch(async (cause: unknown) => {
    await stage.end()
    stage.clear(false)
    throw new Error(`the agents do not get to work; see ${stage.folder}`, { cause })
  })
  stage.begin(options.minutes)
  const { folder, scene, ledger, myelin, authority } = stage
  const weather = new Weather(scene.calmMs, random.fork('weather'))
  const hands = new ManyHands(stage.machine(roles.busy).myelin)
  const guests = new Guests(scene, authority, random.fork('guests'))
  const faults: string[] = []
  const pacing = keepPace(stage, options.pace !== undefined)
  try {
    await happen(stage, { weather, operator, hands, guests }, spare)
    await pacing
    ledger.add('over', { ms: Date.now() })
    // The doors are open for those that are welcome, or that nobody else is heard would say nothing.
    await guests.invite()
    faults.push(...operator.faults, ...(await settled(stage, guests)))
    const checks = [checkPeers(myelin, scene, guests.all), hands.faults()]
    // A command that fails is a fault, too.
    const told = checks.map((check) => check.catch((error: Error) => [error.message]))
    faults.push(...weather.faults, ...(await Promise.all(told)).flat())
  } finally {
    await guests[Symbol.asyncDispose]()
    await stage.end()
  }
  const ways = waysOf(folder, scene)
  const deeds = ledger.rows('did')
  const items = Object.fromEntries([
    ['mail', Object.values(ways).reduce((sum, count) => sum + count, 0)],
    ...[...keptKinds, ...sentKinds].map((kind) => [
      kind,
      deeds.filter((deed) => deed.kind === kind).length,
    ]),
  ]) as Counts
  const { upgrade, ...others } = operator.counts
  const acts = stage.hasReleased ? { upgrade, ...others } : others
  faults.push(
    ...checkRan(options.isMailOnly ? { mail: items.mail ?? 0 } : { ...acts, ...items }),
    ...checkRemoved(ledger),
    ...checkRepeats(ledger),
    ...checkLiars(ledger, scene),
    ...(await checkAudit(myelin, scene, join(authority.home, 'audit', 'log.db'))),
    ...checkMemory(folder, roles.elder),
  )
  const report = {
    folder,
    faults,
    paces: await pacing,
    events: weather.counts,
    acts,
    items,
    excused: checkKept(ledger, scene).excused + checkSent(ledger, scene).excused,
    ways,
    renewed: await authority.renewed(),
    revoked: guests.all.filter(({ revokedMs }) => revokedMs !== undefined).length,
    trusted: hands.added.size + hands.removed.size,
    held: heldBy(folder, roles.elder),
  }
  stage.clear(faults.length === 0 && !options.hasSnapshots)
  return report
}

/** Resolves when the storm is over and the last lives have begun. */
async function happen(
  stage: Stage,
  { weather, operator, hands, guests }: Troubles,
  spare: Spare | undefined,
): Promise<void> {
  const { machines, broker, authority, scene } = stage
  await Promise.all([
    ...machines.map((machine) => weather.over(machine)),
    weather.strike('broker', broker),
    weather.strike('authority', authority),
    spare && operator.work(spare),
    hands.work(scene),
    guests.comeAndGo(),
  ])
}

/** Resolves to what does not hold, when all holds or nothing has moved for so long. */
async function settled({ folder, scene, ledger }: Stage, { all }: Guests): Promise<string[]> {
  let [before, movedMs] = ['', Date.now()]
  for (;;) {
    await sleep(lookMs)
    const verdicts = [checkKept(ledger, scene), checkSent(ledger, scene)]
    const missing = [...checkMail(folder, scene), ...verdicts.flatMap(({ faults }) => faults)]
    const faults = [...missing, ...checkRevoked(folder, scene, all)]
    if (faults.length === 0 || Date.now() - movedMs > patienceMs) return faults
    const now = missing.join()
    if (now !== before) [before, movedMs] = [now, Date.now()]
  }
}
