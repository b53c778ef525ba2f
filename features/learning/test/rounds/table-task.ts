// A training on tables whose sites differ in size, and the ways in which one of them can lie.

import assert from 'node:assert/strict'
import type { Agent, Received } from '@myelin/fabric'
import type { Coordination } from '@myelin/wire'
import { taskMessage } from '../../src/secure-aggregation/messages.ts'
import type { Question } from '../../src/tables/questions.ts'
import type { TablePlan } from '../../src/tables/training/fit-plan.ts'
import * as protocol from '../../src/tables/training/protocol.ts'
import { qualityOf } from '../../src/tables/training/scores.ts'
import {
  runTableCoordinator,
  type TableOutcome,
} from '../../src/tables/training/table-coordinator.ts'
import { runTableWorker } from '../../src/tables/training/table-worker.ts'
import { alone, madeUp, setupOf, siteOf } from '../tables/training/sites.ts'
import { newRounds, rounds, type Training } from './tasks.ts'

export interface Lie {
  readonly answer?: (honest: Float64Array, question: Question) => Float64Array | Promise<never>
  readonly presence?: () => Partial<protocol.Presence>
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
  const endsEarly = plan.epsilon !== undefined && plan.rule === undefined
  return {
    workers: plan.sites,
    endsEarly,
    work: ({ agent, signer, ports }, { coordinator, place, isLiar }) =>
      runTableWorker({
        ...ports,
        signer,
        coordinator,
        agent: isLiar ? lying(agent, lie) : agent,
        name: agent.name,
        table: tableOf(200 + 100 * place, isLiar ? lie : {}),
        isPrivate: plan.isPrivate,
        patienceMs: 600_000,
        pause: async () => {},
      }),
    async coordinate({ agent, ports }, { store, onRound }) {
      const outcome = await runTableCoordinator({
        ...ports,
        agent,
        plan,
        store,
        patienceMs,
        sitesMin: plan.rule ? undefined : plan.sites - 1,
        gatherMs: 30_000,
        ownSites: 0,
        tell: newRounds(onRound),
        onNote() {},
        async keep() {},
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

function lying(agent: Agent, { answer, presence }: Lie): Agent {
  const handle = (
    type: 'coordination',
    honest: (sent: Received<Coordination>) => Promise<Coordination>,
  ) =>
    agent.handle(type, async (message) => {
      const { action, body } = await honest(message)
      if (action !== protocol.actions.sum || answer === undefined) return { action, body }
      const task = taskMessage.decode(message.payload.body)
      assert.ok(task.ok)
      const question = protocol.questionOf(task.value, String(task.value.parameters.setup))
      return {
        action,
        body: protocol.bytesOfNumbers(await answer(protocol.numbersOf(body)!, question)),
      }
    })
  const request = (
    to: string,
    type: 'coordination',
    { action, body }: Coordination,
    options: object,
  ) => {
    const told = protocol.encodeJson({ ...protocol.fieldsIn(body), ...presence?.() })
    return agent.request(to, type, { action, body: told }, options)
  }
  return { handle, request } as unknown as Agent
}
