// The chores that leave items in a store: values in the cluster, entries in the vault, claims on names, ticket keys and jobs.

import { setTimeout as sleep } from 'node:timers/promises'
import { linesOf } from '../../outage/scene.ts'
import { authorOf, type Holdings, type KeptKind } from '../ledger.ts'
import { roles, sharedName } from '../scene.ts'
import { bytesOf, type Worker } from './worker.ts'

/** So many ticket keys stay. Older ones are revoked. */
const keysKept = 3
const holdingsMs = 2000
/** Long enough for kills to interrupt jobs. */
const jobMs = 1000

type Listing = () => Promise<readonly string[]>

export function keepItems(worker: Worker): void {
  const { name, ledger } = worker
  const listings = new Map<KeptKind, Listing>([['job', keepJobs(worker)]])
  if (name !== worker.scene.relay.name) {
    listings.set('value', keepValues(worker))
    listings.set('entry', keepEntries(worker))
  }
  if (roles.register.includes(name)) listings.set('claim', keepClaims(worker))
  if (name === roles.host) listings.set('key', keepKeys(worker))
  const tell = async () => {
    if (!worker.isOver) return
    const found = [...listings].map(async ([kind, list]) => [kind, await list().catch(() => {})])
    ledger.hold(name, Object.fromEntries(await Promise.all(found)) as Holdings)
  }
  if (!worker.isSpare) worker.repeat('holdings', tell, holdingsMs)
}

function keepValues(worker: Worker): Listing {
  const { agent, name, scene, ledger } = worker
  const { cluster } = agent
  const founders = scene.agents.map((one) => one.agent)
  let hasBegun = false
  let isCounting = false
  worker.produce('value', async (item) => {
    if (!hasBegun && !cluster.isMember)
      await (worker.isSpare ? cluster.start([], { from: founders }) : cluster.start(founders))
    hasBegun = true
    return (await cluster.put(item, bytesOf(item), { if: 0 })).isDone ? {} : undefined
  })
  worker.repeat('cluster status', async () => {
    if (isCounting || !cluster.isMember) return
    const { leader, isRecovering } = await cluster.status()
    isCounting = leader !== undefined && isRecovering !== true
    if (isCounting) ledger.add('counting', { name, ms: Date.now() })
  })
  // What reaches the copy of a spare counts as heard, whether or not the cluster would answer it.
  if (worker.isSpare)
    worker.watch('value', async () => {
      const recent = ledger.rows('did').filter(({ kind }) => kind === 'value')
      const found = recent.slice(-50).map(async ({ item }) => {
        return (await cluster.get(item, { isLocal: true })) === undefined ? [] : [item]
      })
      return (await Promise.all(found)).flat()
    })
  return async () => {
    // Each copy has to be whole, not only that of the leader.
    const keys = await cluster.list()
    const values = await Promise.all(keys.map((key) => cluster.get(key, { isLocal: true })))
    return keys.filter((key, at) => Buffer.from(key).equals(values[at]?.value ?? Buffer.of()))
  }
}

function keepEntries(worker: Worker): Listing {
  const { agent, name, scene, ledger } = worker
  const from = scene.agents.find((one) => one.name === roles.elder)?.agent
  const open = async () => {
    if ((await agent.vault.list()).length > 0) return await agent.vault.get(sharedName)
    if (name === roles.elder) return await agent.vault.create(sharedName)
    return await agent.vault.join(sharedName, { from, signal: AbortSignal.timeout(5000) })
  }
  const list = async () => {
    const vault = await agent.vault.get(sharedName)
    return [...vault.keys()].filter((key) => vault.get(key) === key)
  }
  worker.produce('entry', async (item) => {
    await (await open()).set(item, item)
    return {}
  })
  worker.repeat('following entries', () => followEntries(worker))
  let isChecked = false
  return async () => {
    const { suspects } = isChecked ? { suspects: [] } : await agent.vault.check(sharedName)
    isChecked = true
    for (const { agent, faults } of suspects)
      for (const of of Object.keys(faults)) ledger.add('accused', { by: name, agent, of })
    return await list()
  }
}

/** Keeps a list of the entries from the changes that the vault reports, also across restarts. */
async function followEntries(worker: Worker): Promise<void> {
  const { agent, name, ledger } = worker
  const vault = await agent.vault.get(sharedName)
  const cursors = linesOf(ledger.folder, `${name}-cursors`)
  const heard = () =>
    ledger
      .rows('heard')
      .flatMap(({ kind, by, item }) => (kind === 'entry' && by === name ? item : []))
  const withdraw = (item: string) => ledger.add('withdrawn', { item, by: name })
  const after = cursors.lines.splice(0).at(-1) ?? ''
  /** During a reset, the entries that were heard before and have not been set again. */
  let forgotten = new Set<string>()
  for await (const { kind, key, cursor } of vault.changes({ after })) {
    if (kind === 'reset') forgotten = new Set(heard())
    else if (kind === 'delete') withdraw(key)
    else if (!forgotten.delete(key)) worker.hear('entry', key)
    if (cursor === '') continue
    for (const item of forgotten) withdraw(item)
    forgotten.clear()
    cursors.add(cursor)
  }
}

function keepClaims(worker: Worker): Listing {
  const { agent, name, scene, ledger } = worker
  const { claims } = agent
  const members = [scene.relay, ...scene.agents].filter((one) => roles.register.includes(one.name))
  // Nothing that a restore prints tells it to start again.
  const isOut = ledger.rows('losses').some((loss) => loss.name === name)
  if (!isOut)
    worker.produce('claim', async (item) => {
      if (!claims.isMember) await claims.start(members.map((one) => one.agent))
      return (await claims.take(item)) === agent.id ? {} : undefined
    })
  return async () => {
    for (const liar of (await claims.status()).liars)
      ledger.add('accused', { by: name, agent: liar, of: 'a lie in the register' })
    const isAuthors = (item: string, owner: unknown) =>
      members.some((one) => one.name === authorOf(item) && one.agent === owner)
    return (await claims.list()).flatMap((held) =>
      isAuthors(held.name, held.owner) ? [held.name] : [],
    )
  }
}

function keepKeys(worker: Worker): Listing {
  const { agent, ledger } = worker
  const { htx } = agent.network
  worker.produce('key', async (item) => {
    const revoked = new Set(ledger.rows('revoked').map((row) => row.item))
    const kept = ledger.rows('did').filter((row) => row.kind === 'key' && !revoked.has(row.item))
    for (const { item } of kept.slice(0, -keysKept)) {
      // A restore may have lost it, which the checks judge.
      if (!(await htx.keys()).some((key) => key.name === item)) continue
      ledger.add('revoked', { item })
      await htx.revoke(item)
      ledger.add('revoked', { item, ms: Date.now() })
    }
    await htx.issue(item)
    return {}
  })
  return async () => (await htx.keys()).flatMap((key) => key.name ?? [])
}

/** Every other job is kept by its submitter, and the rest by the relay. A job counts as held once it has its result. */
function keepJobs(worker: Worker): Listing {
  const { agent, name, scene, ledger } = worker
  const { relay } = scene
  if (name !== relay.name)
    agent.jobs.work<string>(sharedName, async ({ input, signal }) => {
      worker.hear('job', input)
      return await sleep(jobMs, input, { signal })
    })
  let turn = Date.now()
  if (name !== relay.name && !worker.isSpare)
    worker.produce('job', async (item) => {
      turn += 1
      const isOwn = turn % 2 === 0
      // The kill of a worker uses up an attempt.
      const options = { attempts: 50, ...(!isOwn && { at: relay.agent }) }
      const { id } = await agent.jobs.submit(sharedName, item, options)
      return { id, keeper: isOwn ? name : relay.name }
    })
  const done = new Set<string>()
  return async () => {
    for (const { item, id = '', keeper } of ledger.rows('did')) {
      if (keeper !== name || done.has(item)) continue
      const job = await agent.jobs.get(id).catch(() => undefined)
      if ((await job?.status())?.state === 'done' && (await job?.result()) === item) done.add(item)
    }
    return [...done]
  }
}
