// What must hold of the items of all features after a storm. A restore may lose what only the lost machine had, and each
// function here that excuses a loss says exactly what that is.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  authorOf,
  bornMsOf,
  type Deed,
  type KeptKind,
  keptKinds,
  type Ledger,
  type Loss,
  type Pending,
} from '../ledger.ts'
import { roles, type StormScene } from '../scene.ts'

export interface Verdict {
  readonly faults: string[]
  /** Items that are missing, and that only a lost machine had. */
  readonly excused: number
}

type Heard = ReturnType<typeof heardIn>[number]
const heardIn = (ledger: Ledger) => ledger.rows('heard')

/** Every confirmed item is in the store of each agent that keeps its kind, and no revoked ticket key is. */
export function checkKept(ledger: Ledger, { agents, relay }: StormScene): Verdict {
  const [deeds, losses, heard] = [ledger.rows('did'), ledger.rows('losses'), heardIn(ledger)]
  const revoked = ledger.rows('revoked')
  const names = agents.map(({ name }) => name)
  const keepers: Record<KeptKind, readonly string[]> = {
    value: names,
    entry: names,
    claim: roles.register.filter((name) => !losses.some((loss) => loss.name === name)),
    key: [roles.host],
    job: [...names, relay.name],
  }
  const gone = new Set(revoked.map(({ item }) => item))
  const leaving = new Set(ledger.rows('leaving').map(({ name }) => name))
  const told = new Set(ledger.rows('withdrawn').map(({ item, by }) => `${item} ${by}`))
  const wasWithdrawn = (deed: Deed) =>
    heard
      .filter(({ kind, item, by }) => kind === 'entry' && item === deed.item && names.includes(by))
      .every(({ item, by }) => by !== roles.elder && told.has(`${item} ${by}`))
  const faults: string[] = []
  const excused = new Set<Deed>()
  for (const kind of keptKinds) {
    const held = keepers[kind].map((name) => new Set(ledger.holdings(name)[kind]))
    const mayBeLost = (deed: Deed) => {
      if (kind === 'key' || deed.keeper === authorOf(deed.item))
        return losses.some((loss) => madeSinceBackup(deed, loss))
      if (kind !== 'entry' || held.some((items) => items.has(deed.item))) return false
      // A revocation withdraws what the founder did not have yet. Each copy that has shown it has to say so.
      if (leaving.has(authorOf(deed.item))) return wasWithdrawn(deed)
      return wasOnlyOnLostMachines(deed, { losses, heard, names })
    }
    const owed = deeds.filter(
      (deed) => deed.kind === kind && !(kind === 'key' && gone.has(deed.item)),
    )
    for (const [at, name] of keepers[kind].entries()) {
      const missing = owed.filter(
        ({ item, keeper = name }) => keeper === name && !held[at]?.has(item),
      )
      for (const deed of missing.filter(mayBeLost)) excused.add(deed)
      faults.push(
        ...lacks(
          name,
          missing.filter((deed) => !excused.has(deed)),
        ),
      )
    }
  }
  const keys = new Set(ledger.holdings(roles.host).key)
  for (const { item, ms } of revoked)
    if (ms !== undefined && keys.has(item)) faults.push(`the revoked ticket key ${item} works`)
  return { faults, excused: excused.size }
}

/** Every confirmed item has reached each agent to which it was sent. */
export function checkSent(ledger: Ledger, scene: StormScene): Verdict {
  const heard = heardIn(ledger)
  const arrived = new Set(heard.map(({ kind, item, by }) => `${kind} ${item} ${by}`))
  const [deeds, stranded] = [ledger.rows('did'), ledger.rows('stranded')]
  let excused = 0
  const faults = scene.agents.flatMap(({ name }) => {
    const wasStranded = (deed: Deed) =>
      stranded.some(
        (one) => [name, authorOf(deed.item)].includes(one.at) && isSame(one, deed, name),
      )
    const missing = deeds.filter(
      ({ kind, item, to }) => to?.includes(name) && !arrived.has(`${kind} ${item} ${name}`),
    )
    const lost = missing.filter((deed) => !wasStranded(deed))
    excused += missing.length - lost.length
    return [...Map.groupBy(lost, ({ kind }) => kind).values()].flatMap((some) => lacks(name, some))
  })
  return { faults, excused }
}

/** No spare has heard what an agent began after removing it, or has got through to the private domain. */
export function checkRemoved(ledger: Ledger): string[] {
  const heard = heardIn(ledger)
  const jobs = ledger.rows('did').filter(({ kind }) => kind === 'job')
  const keepers = new Map(jobs.map(({ item, keeper }) => [item, keeper]))
  return ledger.rows('removed').flatMap(({ name, at, ms }) => {
    const isNew = (item: string, author: string) => authorOf(item) === author && bornMsOf(item) > ms
    const news = heard.filter(({ by, kind, item }) => {
      const source = kind === 'job' ? keepers.get(item) : authorOf(item)
      return by === name && source === at && bornMsOf(item) > ms
    })
    const calls = heard.filter(
      ({ by, kind, item }) => by === at && kind === 'call' && isNew(item, name),
    )
    return [
      ...news.map(({ kind, item }) => `${name} has heard the ${kind} ${item} after its removal`),
      ...calls.map(({ item }) => `the private domain has taken the call ${item} after its removal`),
    ]
  })
}

/** A wrong clock, or a copy that is not yet complete, is no lie (docs/reference/state.md#faulty-members). */
const noLies = ['batch_early', 'batch_valueless']

/** No agent has logged or listed a liar. Only a removed spare does what it may not: it goes on writing. */
export function checkLiars(ledger: Ledger, { agents, relay }: StormScene): string[] {
  const everyone = [relay, ...agents, ...ledger.rows('spares')]
  const leaving = ledger.rows('leaving').map(({ name }) => name)
  const listed = ledger.rows('accused').flatMap(({ by, agent, of }) => {
    const name = everyone.find((one) => one.agent === agent)?.name ?? agent
    const isTrue = of === 'batch_unpermitted' && leaving.includes(name)
    return isTrue || noLies.includes(of) ? [] : [`${by} accuses ${name} of ${of}`]
  })
  const logged = everyone.flatMap(({ name }) => {
    const log = readFileSync(join(ledger.folder, `${name}.log`), { encoding: 'utf8', flag: 'a+' })
    return log.includes('"member-lied"') ? [`${name} has logged member-lied`] : []
  })
  return [...new Set(listed), ...logged]
}

/** A check of what never happened proves nothing. */
export function checkRan(counts: Readonly<Record<string, number>>): string[] {
  return Object.entries(counts).flatMap(([kind, count]) =>
    count > 0 ? [] : [`never ran: ${kind}`],
  )
}

/** Whether the lost machine made the item after its backup began. */
function madeSinceBackup({ item, ms }: Deed, { name, backupMs, lostMs }: Loss): boolean {
  return authorOf(item) === name && ms > backupMs && bornMsOf(item) < lostMs
}

/** A frame is encrypted, so it is known by its author, its recipient and its date. */
function isSame(pending: Pending, { kind, item, wallMs }: Deed, to: string): boolean {
  if (pending.kind !== kind || (pending.to ?? to) !== to) return false
  if (pending.item === item) return true
  if (wallMs === undefined) return false
  const ms = bornMsOf(pending.item)
  const isOfAuthor = authorOf(pending.item) === authorOf(item)
  return isOfAuthor && ms >= wallMs[0] && ms <= wallMs[1]
}

/** Whether each agent that had an entry was lost afterwards, with an older backup. */
function wasOnlyOnLostMachines(
  deed: Deed,
  known: { losses: readonly Loss[]; heard: readonly Heard[]; names: readonly string[] },
): boolean {
  const { losses, heard, names } = known
  if (!losses.some((loss) => madeSinceBackup(deed, loss))) return false
  return heard
    .filter(({ kind, item, by }) => kind === 'entry' && item === deed.item && names.includes(by))
    .every(({ by, ms }) =>
      losses.some(({ name, backupMs, lostMs }) => name === by && ms > backupMs && ms < lostMs),
    )
}

function lacks(name: string, deeds: readonly Deed[]): string[] {
  const [first] = deeds
  if (first === undefined) return []
  return [`${name} lacks ${deeds.length} of the kind ${first.kind}, ${first.item} the first`]
}
