// Runs each kind of training with workers of this checkout and of an earlier one, under a coordinator of each.
// Tables need one version, so there the site has to end and say so.
//
//   npm run lab -- training-versions CHECKOUT

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '@myelin/base'
import { memoryStore, systemClock, systemRandom } from '@myelin/base/system'
import { type AgentId, publicKeyOf } from '@myelin/identity'
import type { ModelPlan, SwarmPlan } from '@myelin/learning'
import { eventually } from '@myelin/testkit'
import { packagePath } from '../../../scripts/layers/workspaces.ts'
import { checkouts, commandOf } from './checkouts.ts'

type Party = Awaited<ReturnType<typeof partyOf>>
interface Training {
  work(party: Party, coordinator: AgentId, place: number): Promise<unknown>
  /** Resolves to whether the model has learned from all workers. */
  coordinate(party: Party): Promise<boolean>
}

const [workers, rounds] = [4, 3]
const trainings: Record<string, Training> = {
  digits: digits({}),
  'digits, compression and median': digits({ compression: '8-bit', rule: 'median' }),
  'own model': ownModel({}),
  'own model, masks': ownModel({ isPrivate: true }),
  devices: devices(),
}
const roots = checkouts()
for (const [at, root] of roots.entries()) {
  const under = `under the ${at === 0 ? 'earlier' : 'present'} coordinator`
  for (const [name, training] of Object.entries(trainings)) {
    assert.ok(await train(training, root), `${name} ${under}`)
    console.log(`${name}: workers of both versions train ${under}`)
  }
  console.log(`tables ${under}:\n${await refusals(root, roots[1 - at]!)}`)
}

async function train({ work, coordinate }: Training, root: string): Promise<boolean> {
  await using agents = new AsyncDisposableStack()
  const stop = new AbortController()
  const chief = await partyOf(root, stop.signal)
  const coordinator = agents.use(chief.parts.agent)
  for (let place = 0; place < workers; place += 1) {
    const party = await partyOf(roots[place % 2]!, stop.signal)
    await agents
      .use(party.parts.agent)
      .join(await coordinator.invite({ roles: ['member'] }), { roles: ['member'] })
    work(party, coordinator.id, place).catch((error) => stop.abort(error))
  }
  using _limit = setTimeout(() => stop.abort(new Error('the training does not end')), 120_000)
  return await coordinate(chief).finally(() => stop.abort())
}

async function partyOf(root: string, signal: AbortSignal) {
  const load = (folder: string) => import(join(root, packagePath(folder, root), 'index.ts'))
  const node: typeof import('@myelin/node') = await load('node/src')
  const learning: typeof import('@myelin/learning') = await load('learning/src')
  const sessions: typeof import('@myelin/learning/devices') = await load('learning/src/devices')
  const agent = await node.createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  const signer = { publicKey: publicKeyOf(agent.id), sign: agent.security.sign }
  const parts = { agent, signal, clock: systemClock, random: systemRandom, logger: silentLogger }
  return { learning, sessions, signer, parts }
}

function digits(more: Partial<SwarmPlan>): Training {
  return {
    work: ({ learning, parts }, coordinator) =>
      learning.runSwarmWorker({
        ...parts,
        coordinator,
      }),
    async coordinate({ learning, parts }) {
      const { shape, rates } = learning.defaultPrivacy
      const size = { workers, rounds, examples: 600, testExamples: 100, batchSize: 60, shape }
      const plan = { ...learning.defaultPlan, ...rates, ...size, ...more }
      const updates: number[] = []
      const senders = new Set<AgentId>()
      const { accuracy, rejected } = await learning.runSwarmCoordinator({
        ...parts,
        plan,
        store: memoryStore(),
        test: learning.testDigits(plan),
        onEvent(event) {
          if (event.kind === 'round-finished') updates.push(event.updates)
          if (event.kind === 'update-accepted') senders.add(event.worker)
        },
      })
      // One worker can train the shard of another.
      if (senders.size < workers) return false
      return accuracy > 0.5 && rejected === 0 && updates.every((count) => count === workers)
    },
  }
}

function ownModel(more: Partial<ModelPlan>): Training {
  return {
    work: ({ learning, signer, parts }, coordinator, place) =>
      learning.runModelWorker({
        ...parts,
        signer,
        coordinator,
        train: ({ model }) => ({
          model: { ...model, weights: moved(model.weights, place) },
          examples: 5,
        }),
      }),
    async coordinate({ learning, parts }) {
      const model = { shapes: new Map([['w', [1]]]), weights: new Float32Array(1) }
      const options = { ...parts, model, store: memoryStore(), plan: { workers, rounds, ...more } }
      return hasAll((await learning.runModelCoordinator(options)).model.weights)
    },
  }
}

function devices(): Training {
  const sessionId = 'versions'
  const terms = {
    targetParticipants: workers,
    minParticipants: workers,
    maxRounds: rounds,
    roundTimeoutSec: 60,
  }
  return {
    work: ({ sessions, parts: { agent, signal } }, coordinator, place) =>
      sessions.joinSession(agent, {
        sessionId,
        coordinator,
        signal,
        train: (weights) => ({ weights: moved(weights, place), examples: 5 }),
      }),
    async coordinate({ sessions, parts: { agent, signal } }) {
      const options = { ...terms, sessionId, signal, weights: new Float32Array(1) }
      return hasAll((await sessions.runSession(agent, options)).weights)
    },
  }
}

function moved(weights: Float32Array, place: number): Float32Array {
  return weights.map((weight) => weight + 2 ** place)
}

function hasAll([weight]: Float32Array): boolean {
  return weight === (rounds * (2 ** workers - 1)) / workers
}

async function refusals(chief: string, site: string): Promise<string> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-versions-'))
  writeFileSync(join(folder.path, 'rows.csv'), `x,y\n${'1,a\n2,b\n'.repeat(20)}`)
  let printed = ''
  const stop = new AbortController()
  const run = (root: string, words: string) =>
    new Promise<string>((resolve) => {
      const options = { cwd: folder.path, timeout: 90_000, signal: stop.signal }
      const child = execFile(process.execPath, commandOf(root, words), options, (_, __, errors) =>
        resolve(errors),
      )
      child.stdout!.on('data', (text) => {
        printed += text
      })
    })
  const started = run(chief, 'learn start --agents 1 --target y --listen /ip4/127.0.0.1/tcp/0')
  const token = () => /myelin-join-\S+(?=\s)/.exec(printed)?.[0]
  await eventually(() => token() !== undefined)
  const error = await run(site, `learn join ${token()} --data rows.csv`)
  stop.abort()
  await started
  assert.match(error, /^error: .*another version.*install the same/m)
  return error
}
