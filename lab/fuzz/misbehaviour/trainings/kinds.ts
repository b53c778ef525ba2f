// Each kind of training, as small as it can be, and what has to hold of its result with one liar.

import assert from 'node:assert/strict'
import type { Clock, Logger, Random } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import { publicKeyOf } from '@myelin/identity'
import * as learning from '@myelin/learning'
import { joinSession, runSession } from '@myelin/learning/devices'
import type { NodeAgent } from '@myelin/node'
import { tableOfRows } from '@myelin/tables'
import type { SeededRandom } from '@myelin/testkit'
import type { TablePlan } from '../../../../features/learning/src/tables/training/fit-plan.ts'
import { Site } from '../../../../features/learning/src/tables/training/site.ts'
import { loadCheckpoint } from '../../../../features/learning/src/tables/training/table-checkpoint.ts'
import { runTableCoordinator } from '../../../../features/learning/src/tables/training/table-coordinator.ts'
import { runTableWorker } from '../../../../features/learning/src/tables/training/table-worker.ts'
import {
  tableModelFromFile,
  tableModelToFile,
} from '../../../../features/learning/src/tables/use/model-file.ts'
import { around } from '../around.ts'

export interface Party {
  readonly agent: NodeAgent
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly signal: AbortSignal
}

export interface Cast {
  readonly chief: Party
  /** The first one lies. */
  readonly workers: readonly Party[]
  readonly choices: SeededRandom
  /** May put extreme numbers among those that a worker has computed, before they are masked or signed. */
  falsify<Numbers extends Float32Array | Float64Array>(numbers: Numbers, of?: Party): Numbers
  /** Runs a worker beside the coordinator. */
  start(worker: Party, work: Promise<unknown>): void
}

export interface TrainingKind {
  /** Whether one liar can end the training with an error, because it needs all or sees only sums. */
  readonly mayFail?: true
  /** Whether it calls `falsify`. Half of its liars then keep to the protocol otherwise. */
  readonly falsifies?: true
  run(cast: Cast): Promise<void>
}

const rounds = 3

export const trainingKinds: Readonly<Record<string, TrainingKind>> = {
  digits: { run: (cast) => digits(cast, { strategy: cast.choices.pick(learning.strategies) }) },
  compressed: {
    run: (cast) => digits(cast, { compression: cast.choices.pick(learning.compressions) }),
  },
  robust: { run: (cast) => digits(cast, { rule: 'median' }) },
  private: { mayFail: true, run: (cast) => digits(cast, { isPrivate: true }) },
  'two-servers': { run: (cast) => digits(cast, { hasSecondServer: true, workers: 3, rounds: 1 }) },
  'own-model': {
    falsifies: true,
    run: (cast) => ownModel(cast, cast.choices.pick([{}, { strategy: 'diloco' }])),
  },
  'own-model-robust': { falsifies: true, run: (cast) => ownModel(cast, { rule: 'median' }) },
  'own-model-private': {
    mayFail: true,
    falsifies: true,
    run: (cast) => ownModel(cast, { isPrivate: true }),
  },
  tables: { mayFail: true, falsifies: true, run: (cast) => tables(cast, {}) },
  'tables-robust': { falsifies: true, run: (cast) => tables(cast, { rule: 'median' }) },
  'tables-private': {
    mayFail: true,
    falsifies: true,
    run: (cast) => tables(cast, { isPrivate: true }),
  },
  'tables-noisy': { mayFail: true, falsifies: true, run: (cast) => tables(cast, { epsilon: 20 }) },
  session: { falsifies: true, run: session },
  gossip: { run: gossip },
}

async function digits(
  { chief, workers, start }: Cast,
  more: Partial<learning.SwarmPlan>,
): Promise<void> {
  const size = { workers: workers.length, rounds, examples: 8, testExamples: 2, shape: [784, 10] }
  const plan = { ...learning.defaultPlan, ...size, ...more }
  const second = workers[plan.workers]
  const coordinator = chief.agent.id
  if (second)
    start(second, learning.runSecondServer({ ...second, coordinator, signer: signerOf(second) }))
  for (const worker of workers.slice(0, plan.workers)) {
    const privacy = { signer: signerOf(worker), isRequired: false }
    start(
      worker,
      learning.runSwarmWorker({ ...worker, coordinator, privacy, secondServer: second?.agent.id }),
    )
  }
  const outcome = await learning.runSwarmCoordinator({
    ...chief,
    plan,
    test: learning.testDigits(plan),
    store: memoryStore(),
    signer: signerOf(chief),
    onNetwork: ({ weights }) => requireFinite(weights),
  })
  assert.equal(outcome.rounds.length, plan.rounds, 'rounds are missing')
}

async function ownModel(
  { chief, workers, start, falsify }: Cast,
  more: Partial<learning.ModelPlan>,
): Promise<void> {
  for (const worker of workers) {
    const working = learning.runModelWorker({
      ...worker,
      coordinator: chief.agent.id,
      signer: signerOf(worker),
      train: ({ model }) => ({
        model: { ...model, weights: falsify(step(model.weights), worker) },
        examples: 5,
      }),
      evaluate: () => ({
        metrics: { loss: falsify(Float64Array.of(1), worker)[0] as number },
        examples: 5,
      }),
    })
    start(worker, working)
  }
  const model = { shapes: new Map([['w', [64]]]), weights: new Float32Array(64) }
  const options = {
    ...chief,
    model,
    store: memoryStore(),
    plan: { workers: workers.length, rounds, ...more },
  }
  const outcome = await learning.runModelCoordinator(options)
  requireFinite(outcome.model.weights)
  requireFinite(outcome.rounds.flatMap(({ metrics }) => Object.values(metrics)))
  if (more.rule !== undefined) requireHonest(outcome.model.weights)
  const resumed = await learning.runModelCoordinator(options)
  assert.deepEqual(resumed.model.weights, outcome.model.weights, 'the checkpoint has another model')
}

async function tables(
  { chief, workers, start, choices, falsify }: Cast,
  more: Partial<TablePlan>,
): Promise<void> {
  let liar: Site | undefined
  using _ = around(Site.prototype, 'answer', async (site, given, answer) => {
    liar ??= site
    const numbers = await answer(...given)
    return site === liar ? falsify(numbers) : numbers
  })
  const patienceMs = 10_000
  const sites = more.rule ? workers : workers.slice(0, more.isPrivate ? 3 : 2)
  const rows = Array.from({ length: more.epsilon ? 300 : 30 }, (_, at) => {
    return { size: at + 0.5, town: at % 2 ? 'Graz' : 'Lyon', price: 3.5 * at + (at % 2) }
  })
  for (const site of sites) {
    const { name } = site.agent
    const working = runTableWorker({
      ...site,
      name,
      patienceMs,
      coordinator: chief.agent.id,
      signer: signerOf(site),
      table: tableOfRows(name, rows),
      isPrivate: false,
      pause: async () => {},
    })
    start(site, working)
  }
  const plan: TablePlan = {
    target: choices.pick(['price', 'town']),
    sites: sites.length,
    rounds: 1,
    seed: 1,
    ignore: [],
    categorical: [],
    isPrivate: false,
    activation: 'none',
    ...more,
  }
  const store = memoryStore()
  const { model } = await runTableCoordinator({
    ...chief,
    plan,
    store,
    patienceMs,
    gatherMs: 60_000,
    ownSites: 0,
    tell: () => {},
    onNote: () => {},
  }).finally(() => assert.doesNotReject(loadCheckpoint(store)))
  requireFinite(model.network.weights)
  const opened = tableModelFromFile(tableModelToFile(model))
  assert.ok(opened.ok, 'the model does not open')
}

async function session({ chief, workers, start, choices, falsify }: Cast): Promise<void> {
  const roleOf = ({ clock, random, signal }: Party) => ({
    sessionId: 'lies',
    clock,
    random,
    signal,
  })
  for (const worker of workers) {
    const train = (weights: Float32Array) => ({
      weights: falsify(step(weights), worker),
      examples: 5,
    })
    start(
      worker,
      joinSession(worker.agent, { ...roleOf(worker), coordinator: chief.agent.id, train }),
    )
  }
  const { weights } = await runSession(chief.agent, {
    ...roleOf(chief),
    weights: new Float32Array(64),
    roundTimeoutSec: 30,
    maxRounds: rounds,
    targetParticipants: workers.length,
    minParticipants: 2,
    config: { strategy: choices.pick(['fedavg', 'fedadam', 'diloco']) },
  })
  requireFinite(weights)
}

async function gossip({ chief, workers, start }: Cast): Promise<void> {
  for (const [at, { agent }] of workers.entries())
    for (const other of workers.slice(at + 1))
      await agent.join(await other.agent.invite({ roles: ['member'] }), { roles: ['member'] })
  const members = [chief, ...workers].map(({ agent }) => agent.id)
  const terms = { members, liars: 1, rounds, weights: new Float32Array(64), train: step }
  const train = ({ agent, clock, signal }: Party) =>
    learning.trainByGossip(agent, { ...terms, clock, signal })
  for (const worker of workers) start(worker, train(worker))
  requireHonest((await train(chief)).weights)
}

function step(weights: Float32Array): Float32Array {
  return weights.map((weight) => weight + 1)
}

function signerOf({ agent }: Party) {
  return { publicKey: publicKeyOf(agent.id), sign: agent.security.sign }
}

function requireFinite(numbers: Iterable<number>): void {
  assert.ok([...numbers].every(Number.isFinite), 'the result has numbers that are not finite')
}

/** All honest workers take the same step, so a robust rule has to give exactly that. */
function requireHonest(weights: Float32Array): void {
  assert.ok(
    weights.every((weight) => Math.abs(weight - rounds) < 1e-3),
    'a liar has moved the model',
  )
}
