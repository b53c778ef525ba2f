// Sites in memory, whose vectors are added without a network.

import { systemRandom } from '@myelin/base/system'
import { type Table, tableOfRows } from '@myelin/tables'
import { SeededRandom } from '../../../src/seeded-random.ts'
import type { Setup, Sum } from '../../../src/tables/questions.ts'
import { Fit } from '../../../src/tables/training/fit.ts'
import { planFit, type TablePlan } from '../../../src/tables/training/fit-plan.ts'
import { Site, type SiteParts } from '../../../src/tables/training/site.ts'

export const alone = { quorum: 1, noiseShare: 1 }

export function siteOf(table: Table, parts: Partial<SiteParts> = {}) {
  const secretFor = async () => new Uint8Array(16).fill(7)
  return new Site({ table, random: systemRandom, secretFor, pause: async () => {}, ...parts })
}

export function setupOf(columns: string[], more: Partial<Setup> = {}): Setup {
  return { id: 'test', seed: 1, columns, categorical: [], hasBudget: false, ...more }
}

export function sumOver(sites: readonly Site[], sharing = alone): Sum {
  return async (question, length) => {
    const sum = new Float64Array(length)
    for (const site of sites)
      for (const [at, value] of (await site.answer(question, sharing)).entries()) sum[at]! += value
    return sum
  }
}

export function madeUp(
  name: string,
  count: number,
  rowOf: (random: SeededRandom, at: number) => object,
) {
  const random = new SeededRandom(count)
  return tableOfRows(
    name,
    Array.from({ length: count }, (_, at) => rowOf(random, at)),
  )
}

/** Runs the survey. The target is `y` by default. */
export async function planned(tables: readonly Table[], wishes: Partial<TablePlan> = {}) {
  const plan = {
    target: 'y',
    sites: tables.length,
    rounds: 3,
    seed: 1,
    ignore: [],
    categorical: [],
    isPrivate: false,
    ...wishes,
  }
  const { target, categorical, epsilon } = plan
  const inputs = tables[0]!.columns.filter((name) => name !== target)
  const setup = setupOf([...inputs, target], { categorical, hasBudget: epsilon !== undefined })
  const told: string[] = []
  const sites = tables.map((table) => siteOf(table, { onNote: (note) => told.push(note) }))
  for (const site of sites) await site.setUp(setup)
  const { fit, notes } = await planFit(plan, { setup, sum: sumOver(sites) })
  for (const site of sites) await site.setUp({ ...setup, layout: fit.layout })
  return { fit, notes, sites, told, schema: fit.layout.schema }
}

export async function trained(tables: readonly Table[], wishes: Partial<TablePlan> = {}) {
  const { fit: plan, sites, notes } = await planned(tables, wishes)
  const fit = new Fit(plan, sumOver(sites))
  for (let round = 1; round <= plan.rounds; round += 1) await fit.round(round)
  const { chosen, quality } = await fit.choose()
  return { model: await fit.finish(chosen), quality, notes }
}
