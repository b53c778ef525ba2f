// The chores that send items to others: letters of assistants, notes in the group, bundles, and mail from one dark domain to a
// private one.

import { setTimeout as sleep } from 'node:timers/promises'
import { actorClock } from '../../outage/scene.ts'
import { roles, sharedName } from '../scene.ts'
import { bytesOf, textOf, type Worker } from './worker.ts'

const callMsMax = 20_000
const dayMs = 86_400_000

export function sendItems(worker: Worker): void {
  const { name } = worker
  if (name === worker.scene.relay.name) return
  sendLetters(worker)
  sendNotes(worker)
  if (!worker.isSpare) sendBundles(worker)
  if (name === roles.host) hostDomain(worker)
  if (isCaller(worker, name)) callDomain(worker)
}

function sendLetters(worker: Worker): void {
  const { agent, name, scene, ledger } = worker
  const desk = once(() => agent.assistants.join({ name: 'desk', client: 'storm' }))
  let turn = Date.now()
  worker.produce('letter', async (item) => {
    // The latest spares, whether they were removed or not.
    const all = [...scene.agents, ...ledger.rows('spares').slice(-2)]
    const others = all.filter((one) => one.name !== name)
    turn += 1
    const to = others[turn % others.length]?.name ?? ''
    await (await desk()).prompted()
    const { state } = await (await desk()).send({ to: `desk@${to}`, subject: item, text: item })
    return state === 'refused' ? undefined : { to: [to] }
  })
  worker.repeat('reading letters', async () => {
    const reader = await desk()
    // Each machine has an owner of its own, who accepts the others.
    const human = await agent.assistants.human()
    for (const { id } of (await human.overview()).needs) await human.decide(id, true)
    const ids = (await reader.inbox()).letters.map(({ id }) => id)
    if (ids.length === 0) return
    for (const { subject } of await reader.read(ids)) worker.hear('letter', subject)
    await reader.shown(ids)
  })
}

function sendNotes(worker: Worker): void {
  const { agent, name, scene, ledger } = worker
  const { groups } = agent
  worker.repeat('reading notes', async () => {
    if ((await groups.list()).length === 0) {
      if (name === roles.elder) await groups.create(sharedName)
      else if ((await groups.invitations()).length === 0) return
      else await groups.join(sharedName)
    }
    const group = await groups.open(sharedName)
    ledger.add('joined', { name, ms: Date.now() })
    using _watch = group.watch((event) => {
      if (event.kind !== 'gap') return
      const { to, id, reason } = event.gap
      // A member that learns of its removal names the notes that it can no longer resend.
      if (reason !== 'unconfirmed' || !worker.isSpare) return
      const item = ledger.rows('did').find((deed) => deed.id === id)?.item ?? ''
      const member = scene.agents.find((one) => one.agent === to)?.name ?? to
      ledger.add('stranded', { kind: 'note', item, to: member, at: name })
    })
    for await (const { payload } of group.messages()) worker.hear('note', textOf(payload))
  })
  worker.produce('note', async (item) => {
    const [group] = await groups.list()
    if (group === undefined) return undefined
    const inside = new Set<string>(group.members.map((member) => member.agent))
    const to = scene.agents.filter((one) => one.name !== name && inside.has(one.agent))
    const beganMs = actorClock.wallMs()
    const id = await group.send('note', bytesOf(item))
    const wallMs = [beganMs, actorClock.wallMs()] as const
    return { to: to.map((one) => one.name), wallMs, id }
  })
}

function sendBundles(worker: Worker): void {
  const { agent, name, scene } = worker
  const node = agent.network.bundles?.node
  if (node === undefined) throw new Error('bundles are off')
  node.serve(`dtn://${agent.id}/storm`, ({ payload }) => worker.hear('bundle', textOf(payload)))
  const others = scene.agents.filter((one) => one.name !== name)
  let turn = Date.now()
  worker.produce('bundle', async (item) => {
    turn += 1
    const to = others[turn % others.length]
    if (to === undefined) return undefined
    const destination = `dtn://${to.agent}/storm` as const
    await node.send({ destination, payload: bytesOf(item), lifetimeMs: dayMs })
    return { to: [to.name] }
  })
}

function hostDomain(worker: Worker): void {
  const { agent, ledger } = worker
  const open = once(() =>
    agent.network.dark.open({
      name: sharedName,
      isPrivate: true,
      logger: worker.logger,
      prepare: (domain) =>
        void domain.handle('data', ({ payload }) => worker.hear('call', textOf(payload))),
    }),
  )
  worker.repeat('domain', async () => {
    const domain = await open()
    for (const { name } of worker.members) {
      if (!isCaller(worker, name)) continue
      const last = ledger.rows('callers').findLast((row) => row.name === name)
      // A key that is in the backup is left to the operator.
      const isLost = ledger.rows('losses').some(({ name, backupMs, lostMs }) => {
        const ms = last?.ms ?? 0
        return name === roles.host && ms > backupMs && ms < lostMs
      })
      if (last !== undefined && !isLost) continue
      ledger.add('callers', { name, address: await domain.invite(name), ms: Date.now() })
    }
  })
}

/** From a domain of its own, which is a home inside its home. */
function callDomain(worker: Worker): void {
  const { agent, name, ledger } = worker
  const own = once(() =>
    agent.network.dark.open({ name: 'caller', isPrivate: true, logger: worker.logger }),
  )
  worker.produce('call', async (item) => {
    const { agent: caller } = await own()
    const address = ledger.rows('callers').findLast((row) => row.name === name)?.address
    if (address === undefined) return undefined
    const sent = caller.send(address, 'data', bytesOf(item), { receipt: 'stored' })
    // The next call may have a newer key.
    return await Promise.race([
      sent.then(() => ({ to: [roles.host] })),
      sleep(callMsMax, undefined),
    ])
  })
}

function isCaller({ scene }: Worker, name: string): boolean {
  return roles.callers.includes(name) || !scene.agents.some((one) => one.name === name)
}

/** Keeps the first success. */
function once<Value>(make: () => Promise<Value>): () => Promise<Value> {
  let made: Promise<Value> | undefined
  return () => {
    made ??= make().catch((error: unknown) => {
      made = undefined
      throw error
    })
    return made
  }
}
