// A training on tables whose sites differ in size, and the ways in which one of them can lie.

import assert from 'node:assert/strict'
import { sleep } from '@myelin/base'
import type { WorkerAgent } from '@myelin/fabric'
import type { Coordination, StatusUpdate, TaskAssignment } from '@myelin/wire'
import type { Question } from '../../src/tables/questions.ts'
import type { TablePlan } from '../../src/tables/training/fit-plan.ts'
import * as protocol from '../../src/tables/training/protocol.ts'
import { qualityOf } from '../../src/tables/training/scores.ts'
import type { TableOutcome } from '../../src/tables/training/table-checkpoint.ts'
import { runTableCoordinator } from '../../src/tables/training/table-coordinator.ts'
import { runTableWorker } from '../../src/tables/training/table-worker.ts'
import { alone, madeUp, setupOf, siteOf } from '../tables/training/sites.ts'
import type { Party } from './cast.ts'
import { newRounds, rounds, type Training } from './tasks.ts'

export interface Lie {
  readonly answer?: (honest: Float64Array, question: Question) => Float64Array | Promise<never>
  readonly presence?: Partial<protocol.Presence>
  readonly columns?: readonly string[]
  /** Sent every second. */
  readonly status?: StatusUpdate
  /** Replaces cells in each row. */
  readonly cells?: object
  /** Does so in the first rows. */
  readonly firstCells?: readonly object[]
}

const reversed: Lie = {
  answer: (honest, { kind }) => (kind === 'gradients' ? honest.map((sum) => -50 * sum) : honest),
}
const patienceMs = 5_000

export function tables(
  more: Partial<TablePlan>,
  lie: Lie = reversed,
  check: (outcome: TableOutcome) => void = () => {},
): Training {
  const size = { sites: 6, rounds, seed: 1, activation: 'none' } as const
  const plan = { ...size, target: 'y', ignore: [], categorical: [], isPrivate: false, ...more }
  const endsEarly = plan.epsilon !== undefined && (plan.rule === undefined || plan.isPrivate)
  return {
    workers: plan.sites,
    endsEarly,
    work: ({ agent, logger, signer, ports }, { coordinator, place, isLiar }) =>
      runTableWorker({
        ...ports,
        logger,
        signer,
        coordinator,
        agent: isLiar ? lying({ agent, ports }, coordinator, lie) : agent,
        name: agent.name,
        table: tableOf(200 + 100 * place, isLiar ? lie : {}),
        isPrivate: plan.isPrivate,
        patienceMs: 600_000,
        pause: async () => {},
      }),
    async coordinate({ agent, logger, ports }, { store, onRound }) {
      const outcome = await runTableCoordinator({
        ...ports,
        agent,
        logger,
        plan,
        store,
        patienceMs,
        sitesMin: plan.rule ? undefined : plan.sites - 1,
        gatherMs: 30_000,
        ownSites: 0,
        tell: newRounds(onRound),
        onNote() {},
      })
      check(outcome)
      assert.equal(outcome.report.notes.join().includes('used the budget up'), endsEarly)
      return 2 * (await accuracyOf(outcome)) - 1
    },
  }
}

function tableOf(rows: number, { cells, firstCells }: Lie = {}) {
  return madeUp('table', rows, (random, at) => {
    const [size, town] = [100 + 50 * random.unit(), at % 2 === 0 ? 'Graz' : 'Lyon']
    return {
      size,
      town,
      y: size > (town === 'Graz' ? 115 : 135) ? 'yes' : 'no',
      ...cells,
      ...firstCells?.[at],
    }
  })
}

/** On rows that no site has. */
async function accuracyOf({ model: { schema, network }, report }: TableOutcome): Promise<number> {
  using site = siteOf(tableOf(999))
  await site.setUp(
    setupOf(['size', 'town', 'y'], { layout: { schema, parts: 1, heldOutShare: 1 } }),
  )
  const hidden = `${report.shape.length > 2 ? report.shape[1] : 0}b`
  const question = { kind: 'scores', hidden, numbers: Float64Array.from(network.weights) } as const
  return qualityOf(await site.answer(question, alone), schema.target)!.metrics.accuracy!
}

function lying(
  { agent, ports }: Pick<Party, 'agent' | 'ports'>,
  coordinator: string,
  { answer, presence, columns, status }: Lie,
): WorkerAgent {
  let task: TaskAssignment | undefined
  const changed = async ({ action, body }: Coordination): Promise<Coordination> => {
    if (action === 'register')
      return {
        action,
        body: protocol.encodePresence({ ...protocol.presenceOf(body)!, ...presence }),
      }
    if (action !== 'report-task' || task === undefined) return { action, body }
    if (task.kind === protocol.taskKinds.columns && columns)
      return { action, body: protocol.encodeJson({ columns }) }
    if (task.kind === 'aggregation-task' && answer)
      return { action, body: body.map((byte, at) => (at % 8 === 5 ? byte + 64 : byte)) }
    if (task.kind !== protocol.taskKinds.sum || answer === undefined) return { action, body }
    const { taskId, parameters, body: weights } = task
    const question = protocol.questionOf({ taskId, parameters, weights }, String(parameters.setup))
    try {
      const numbers = await answer(protocol.numbersOf(body)!, question)
      return { action, body: protocol.bytesOfNumbers(numbers) }
    } catch {
      return { action: 'declined', body: new Uint8Array() }
    }
  }
  const request = async (to: string, type: 'coordination', sent: Coordination, options: object) => {
    const reply = await agent.request(to, type, await changed(sent), options)
    if (reply.type === 'task-assignment') task = reply.payload as TaskAssignment
    return reply
  }
  const report = async () => {
    for (; status !== undefined; await sleep(ports.clock, 1_000, ports.signal))
      await agent.send(coordinator, 'status-update', status)
  }
  report().catch(() => {})
  return { connect: agent.connect, send: agent.send, request } as WorkerAgent
}
