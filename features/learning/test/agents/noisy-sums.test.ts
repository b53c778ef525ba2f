import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import type { WorkerAgent } from '@myelin/fabric'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import {
  type BudgetEntry,
  defaultPlan,
  defaultPrivacy,
  defaultSummedPrivacy,
  type PlanPrivacy,
  PrivacyLedger,
  privacyUse,
  runSwarmCoordinator,
  runSwarmWorker,
  type SwarmEvent,
  type SwarmPlan,
  testDigits,
} from '@myelin/learning'
import { createAgent } from '@myelin/node'
import { verifies } from '@myelin/testkit'
import type { Coordination } from '@myelin/wire'

const ports = { clock: systemClock, random: systemRandom, logger: silentLogger }
const workers = 4
const base: SwarmPlan = {
  ...defaultPlan,
  ...defaultSummedPrivacy.rates,
  workers,
  rounds: 6,
  examples: 2_000,
  epochs: 1,
  testExamples: 300,
  shape: defaultPrivacy.shape,
}
const budget = { epsilon: 20, delta: 1e-5, noise: 3, clip: 1 }

/** Trains with four workers, of which one leaves after the first round if `isLeaving`. */
async function trained(
  name: string,
  plan: SwarmPlan,
  {
    isLeaving = false,
    epsilon = Number.POSITIVE_INFINITY,
    hasFellows = false,
    spoiledAt = -1,
  } = {},
) {
  await using chief = await createAgent({ name, listen: [`/memory/${name}`] })
  await using open = new AsyncDisposableStack()
  const stop = new AbortController()
  const leaving = new AbortController()
  const ids: AgentId[] = []
  const working = Array.from({ length: workers }, async (_, at) => {
    const agent = open.use(await createAgent({ name: `worker-${at}` }))
    ids.push(agent.id)
    const coordinator = await agent.join(await chief.invite({ roles: ['worker'] }), {
      roles: ['coordinator'],
    })
    const signer = { publicKey: publicKeyOf(agent.id), sign: agent.security.sign }
    const signal = at === 0 ? AbortSignal.any([stop.signal, leaving.signal]) : stop.signal
    const answering = at === 1 && spoiledAt >= 0 ? spoiling(agent, spoiledAt) : agent
    const privacy = { signer, isRequired: plan.isPrivate === true }
    // Only the first worker keeps an account of its own.
    const own =
      at === 0 && Number.isFinite(epsilon)
        ? { budget: { epsilon, delta: 1e-5 }, store: memoryStore() }
        : {}
    const fellows = hasFellows ? ids : undefined
    return () =>
      runSwarmWorker({ agent: answering, coordinator, signal, privacy, fellows, ...own, ...ports })
  })
  const running = (await Promise.all(working)).map((work) => work().catch((error) => error))
  const events: SwarmEvent[] = []
  const entries: BudgetEntry[] = []
  const outcome = await runSwarmCoordinator({
    agent: chief,
    plan,
    test: testDigits(plan),
    store: memoryStore(),
    signal: stop.signal,
    ...ports,
    onBudget: (entry) => void entries.push(entry),
    onEvent: (event) => {
      events.push(event)
      if (isLeaving && event.kind === 'round-finished') leaving.abort()
    },
  })
  stop.abort()
  const [refusal, ...others] = await Promise.all(running)
  assert.ok(others.every((error) => error === undefined))
  assert.equal(refusal !== undefined, Number.isFinite(epsilon))
  return { outcome, events, entries, refusal }
}

/** Adds 2^30 to one word of each masked vector, counted from its end. */
function spoiling(agent: WorkerAgent, fromEnd: number): WorkerAgent {
  let kind: unknown
  const request = async (to: string, type: 'coordination', sent: Coordination, options: object) => {
    if (sent.action === 'report-task' && kind === 'aggregation-task')
      sent.body[sent.body.length - 1 - 4 * fromEnd]! += 64
    const answer = await agent.request(to, type, sent, options)
    if (answer.type === 'task-assignment') kind = Object(answer.payload).kind
    return answer
  }
  return { connect: agent.connect, send: agent.send, request } as WorkerAgent
}

for (const [what, spoiledAt] of [
  ['number of examples', 0],
  ['gradient', 5],
] as const)
  test(`a member with a false ${what} is left out, and each attempt is paid for`, {
    tags: ['slow'],
  }, async () => {
    const privacy: PlanPrivacy = { ...budget, noiseBy: 'members' }
    const plan = { ...base, rounds: 2, examples: 400, isPrivate: true as const, privacy }
    const { outcome, events } = await trained(`spoiled-${spoiledAt}`, plan, { spoiledAt })
    const updates = events.flatMap((event) =>
      event.kind === 'round-finished' ? [event.updates] : [],
    )
    assert.deepEqual(updates, [3, 3])
    const repeated = events.filter(({ kind }) => kind === 'round-repeated').length
    const ledger = new PrivacyLedger(budget)
    ledger.charge(privacyUse(plan, 2 + repeated))
    assert.ok(repeated >= 2 && Math.abs(outcome.epsilon! - ledger.spent) < 1e-9)
  })

test('members that share the noise learn, and go on when one of them leaves', {
  tags: ['slow'],
}, async () => {
  verifies('R241', 'R242')
  const privacy: PlanPrivacy = { ...budget, noiseBy: 'members', isClipAdaptive: true }
  const plan = { ...base, isPrivate: true as const, privacy }
  const { outcome, events } = await trained('shared', plan, { isLeaving: true })
  assert.equal(outcome.rounds.length, 6)
  assert.ok(outcome.accuracy > 0.6, `${outcome.accuracy}`)
  assert.ok(outcome.epsilon! > 3 && outcome.epsilon! < budget.epsilon)
  assert.ok(events.some((event) => event.kind === 'round-finished' && event.updates === 3))
  assert.equal(events.filter((event) => event.kind === 'update-accepted').length, 0)
})

for (const noiseBy of ['coordinator', 'tree'] as const)
  test(`a training whose noise is added by the ${noiseBy} learns within its budget`, {
    tags: ['slow'],
  }, async () => {
    verifies('R241')
    const plan = { ...base, privacy: { ...budget, noiseBy } }
    const { outcome } = await trained(noiseBy, plan)
    assert.equal(outcome.rounds.length, 6)
    assert.ok(outcome.accuracy > 0.5, `${outcome.accuracy}`)
    const { steps } = privacyUse(plan, 6)
    assert.equal(steps, noiseBy === 'tree' ? 3 : 6)
    assert.equal(outcome.rejected, 0)
  })

test('a worker with a budget of its own leaves the rounds that would exceed it', {
  tags: ['slow'],
}, async () => {
  verifies('R241', 'R243')
  const privacy: PlanPrivacy = { ...budget, noiseBy: 'members' }
  const plan = { ...base, isPrivate: true as const, privacy }
  const ledger = new PrivacyLedger(budget)
  ledger.charge(privacyUse(plan, 3))
  // Among strangers, its own third of the noise counts, with which each round costs as much as three.
  for (const [hasFellows, expected] of [
    [true, [4, 4, 4, 3, 3, 3]],
    [false, [4, 3, 3, 3, 3, 3]],
  ] as const) {
    const own = { epsilon: 1.01 * ledger.spent, hasFellows }
    const { events, refusal } = await trained(`careful-${hasFellows}`, plan, own)
    const updates = events.flatMap((event) =>
      event.kind === 'round-finished' ? [event.updates] : [],
    )
    assert.deepEqual(updates, expected)
    assert.match(String(refusal), /exceed the budget of this worker/)
  }
})

test('each round is entered before it begins, and the one that would exceed the budget is refused', {
  tags: ['slow'],
}, async () => {
  verifies('R241')
  const ledger = new PrivacyLedger(budget)
  const privacy = { ...budget, noiseBy: 'coordinator' as const }
  ledger.charge(privacyUse({ ...base, privacy }, 2))
  const epsilon = 1.01 * ledger.spent
  const plan = { ...base, privacy: { ...privacy, epsilon } }
  const { outcome, entries, events } = await trained('account', plan)
  assert.equal(outcome.rounds.length, 2)
  assert.deepEqual(
    entries.map(({ round, isAllowed, sampling }) => [round, isAllowed, sampling]),
    [
      [1, true, 'all'],
      [2, true, 'all'],
      [3, false, 'all'],
    ],
  )
  assert.equal(entries[2]!.epsilon, outcome.epsilon)
  assert.ok(events.some((event) => event.kind === 'budget-spent' && event.round === 3))
})
