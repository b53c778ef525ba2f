// Sites in memory, whose vectors are added without a network.

import { systemRandom } from '@myelin/base/system'
import { SeededRandom } from '../../../src/seeded-random.ts'
import { tableOfRows } from '../../../src/tables/files/table-of-rows.ts'
import type { Table } from '../../../src/tables/table.ts'
import type { Setup, Sum } from '../../../src/tables/training/questions.ts'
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
