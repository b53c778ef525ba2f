// The control methods with which an owner shares, forwards, and manages what is stored. One that streams
// lasts until its caller ends it, unless it stores.

import { addAbortListener } from 'node:events'
import { describeError, withDeadline } from '@myelin/base'
import {
  confinementOf,
  lostConfinement,
  lostPriority,
  lostWarning,
} from '@myelin/command/surroundings'
import type { MethodCalls } from '@myelin/feature'
import { type AgentId, parseAgentId } from '@myelin/identity'
import { inputError } from '../errors.ts'
import { offerCheckMs } from '../limits.ts'
import { chatKeys, issueKey } from '../stage/chat-keys.ts'
import { notOffered, type ShareTerms } from './agent-shares.ts'
import { requireStageRoles } from './agent-stages.ts'
import type { Asking, Change, ForwardEvent, OwnerEvent, ShareMethods, Stored } from './methods.ts'
import { askOffers } from './offers.ts'
import { eventsUntil, type ShareCall } from './share-call.ts'
import type { Plan, SharePlan } from './share-plans.ts'
import * as plans from './share-plans.ts'
import { serveStage } from './stage-call.ts'
import type { ShareRecord } from './stored/share-records.ts'
import type { StoredShare } from './stored/stored-report.ts'
import type { StoredShares } from './stored/stored-shares.ts'

type OwnerMethods = Omit<ShareMethods, 'share-connect' | 'share-send' | 'share-offers'>

export const ownerCalls: MethodCalls<OwnerMethods, ShareCall> = {
  'share-command': (terms, call) => share({ method: 'share-command', terms }, terms, call),
  'share-url': (terms, call) => share({ method: 'share-url', terms }, terms, call),
  'share-port': (terms, call) => share({ method: 'share-port', terms }, terms, call),
  'share-folder': (terms, call) => share({ method: 'share-folder', terms }, terms, call),

  async *'share-stage'({ store, confinement, ownCommand, ...asked }, call) {
    const peers = await Promise.all(asked.peers.map((one) => idOf(one, call, store)))
    const terms = { ...asked, peers }
    const warnings = lostWarnings({ method: 'share-stage', terms }, { confinement })
    const stored = store === true ? await storedOf(call) : undefined
    yield* serveStage(terms, { warnings, ownCommand, stored }, call)
  },

  async 'share-chat-key'({ user, revoke }, call) {
    if (!revoke) return { key: await issueKey(homeOf(call), user) }
    if (chatKeys(homeOf(call)).revoke(user)) return {}
    throw inputError(`${user} has no key; "myelin stage usage" shows who has one`)
  },

  async 'share-usage'(_, call) {
    const keys = chatKeys(homeOf(call)).names() ?? []
    const usage = await (await call.slot.open()).shares.stages.usage.read()
    const { fabric } = call.host
    const nameOf = (id: string) =>
      id === fabric.id ? fabric.name : call.peers.nameOf(id as AgentId)
    return {
      ...usage,
      keys,
      agents: usage.agents.map((one) => ({ ...one, name: nameOf(one.agent) })),
    }
  },

  async *'share-forward'(params, call) {
    const { host, signal } = call
    const peer = await idOf(params.peer, call, params.store)
    const terms = { ...params, peer }
    const warnings = lostWarnings({ method: 'share-forward', terms }, params)
    // The peer may start later, so this only warns.
    const checkOffer = async () => {
      const offers = await askOffers(host, peer, signal)
      if (!offers.some((one) => one.kind === 'port' && one.name === terms.name))
        throw notOffered({ kind: 'port', name: terms.name })
    }
    if (params.store === true) {
      const stored = await store({ method: 'share-forward', terms }, call, warnings)
      const limit = { clock: host.clock, timeoutMs: offerCheckMs, what: 'asking the peer' }
      const trouble = await withDeadline(checkOffer(), limit).catch(describeError)
      const waits = trouble ? [`the forward waits for its share: ${trouble}`] : []
      return yield { ...stored, warnings: [...stored.warnings, ...waits] }
    }
    const events = eventsUntil<ForwardEvent>(signal)
    const failed = (text: string) => void events.push({ event: 'failed', text })
    const { forwards } = (await call.slot.open()).shares
    const port = await forwards.start(terms, { signal, failed, isStored: false })
    checkOffer().catch((error: unknown) => failed(describeError(error)))
    yield { event: 'listening', peer, port, ...(warnings.length > 0 && { warnings }) }
    yield* events
  },

  'share-list': async ({ share }, call) => ({ shares: await (await storedOf(call)).list(share) }),

  async 'share-change'(change, call) {
    const stored = await storedOf(call)
    const added = await Promise.all(change.addedPeers.map((one) => idOf(one, call, true)))
    const title = await stored.change(change.share, (record) =>
      changed(record, change, added, call),
    )
    return (await stored.list(title))[0] as StoredShare
  },

  'share-remove': async ({ share }, call) => ({
    share: await (await storedOf(call)).remove(share),
  }),
}

async function* share(
  asked: SharePlan,
  asking: Asking,
  call: ShareCall,
): AsyncGenerator<OwnerEvent> {
  const { host, signal } = call
  const peers = await Promise.all(asked.terms.peers.map((one) => idOf(one, call, asking.store)))
  const plan = { ...asked, terms: { ...asked.terms, peers } } as SharePlan
  const kind = plans.kindOfMethod[plan.method]
  const notes = lostWarnings(plan, asking)
  if (kind === 'mcp' && host.core.audit === undefined)
    notes.push('calls are not recorded; start the agent with --set audit.mode=required')
  if (asking.store === true) return yield await store(plan, call, notes)
  await plans.refuseExposures(plan, host)
  const { nameOf } = call.peers
  const events = eventsUntil<OwnerEvent>(signal)
  const tell: ShareTerms['tell'] = (peer, event) =>
    void events.push({ ...event, peer, name: nameOf(peer) })
  const { shares } = await call.slot.open()
  const terms = { ...plan.terms, kind, peers, target: plans.targetOf(plan), nameOf, tell }
  const shared = await shares.add(terms, () => plans.openService(plan, host))
  addAbortListener(signal, () => void shared[Symbol.asyncDispose]())
  yield { event: 'sharing', peers, warnings: notes }
  yield* events
}

async function store(plan: Plan, call: ShareCall, notes: readonly string[]): Promise<Stored> {
  const put = await (await storedOf(call)).put(plan)
  const peers = (
    plan.method === 'share-forward' ? [plan.terms.peer] : plan.terms.peers
  ) as AgentId[]
  return { event: 'stored', ...put, peers, isRunning: call.service !== undefined, warnings: notes }
}

function homeOf({ host, isOwner }: ShareCall): string {
  if (!isOwner) throw inputError('only the owner of the agent may manage its shares')
  if (host.home.path === undefined) throw inputError('an agent without a home stores no shares')
  return host.home.path
}

async function storedOf(call: ShareCall): Promise<StoredShares> {
  homeOf(call)
  const { stored } = await call.slot.open()
  if (call.service !== undefined) await stored.start()
  return stored
}

/** An id needs no trust yet, and one that has lost it must not keep the share from the others. */
async function idOf(written: string, { peers }: ShareCall, isStored = false): Promise<AgentId> {
  const id = parseAgentId(written)
  return id.ok ? id.value : await peers.find(written, { mayBeAway: true, mustBeSole: isStored })
}

function lostWarnings({ method, terms }: Plan, { confinement = {} }: Asking): string[] {
  const isServer = method === 'share-command'
  const lost = [
    ...lostConfinement(confinement, confinementOf()),
    ...(isServer || method === 'share-stage' ? lostPriority(terms) : []),
  ]
  return lost.length === 0 ? [] : [lostWarning(isServer, lost)]
}

function changed(
  record: ShareRecord,
  change: Change,
  added: readonly AgentId[],
  { peers: lookup }: ShareCall,
): ShareRecord {
  const { isPaused = record.isPaused, description, connectionsMax } = change
  const { peers = [], roles = [] } = record.terms
  const lists = [change.addedPeers, change.droppedPeers, change.addedRoles, change.droppedRoles]
  if (record.method === 'share-forward') {
    if (lists.flat().length === 0 && description === undefined && connectionsMax === undefined)
      return { ...record, isPaused }
    throw inputError('a forward can only be paused or resumed; to change it, store it again')
  }
  if (record.method === 'share-stage') {
    requireStageRoles(change.addedRoles)
    if (description !== undefined || connectionsMax !== undefined)
      throw inputError('a stage has neither a description nor a limit of connections')
  }
  const isMeant = (id: string, written: string) =>
    id === written || lookup.nameOf(id as AgentId) === written
  const absent =
    change.droppedPeers.find((one) => !peers.some((id) => isMeant(id, one))) ??
    change.droppedRoles.find((role) => !roles.includes(role))
  if (absent !== undefined)
    throw inputError(`the share does not name "${absent}"; "myelin share list" shows whom it names`)
  const terms = {
    ...record.terms,
    peers: [...new Set([...peers, ...added])].filter(
      (id) => !change.droppedPeers.some((one) => isMeant(id, one)),
    ),
    roles: [...new Set([...roles, ...change.addedRoles])].filter(
      (role) => !change.droppedRoles.includes(role),
    ),
    ...(description !== undefined && { description }),
    ...(connectionsMax !== undefined && { connectionsMax }),
  }
  return { ...record, terms, isPaused }
}
