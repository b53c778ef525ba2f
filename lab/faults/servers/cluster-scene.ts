// A cluster in a store. One agent puts values, and another one has to read them and see them change.

import { describeError, utf8Encode } from '@myelin/base'
import type { Cell } from './cell.ts'
import type { Scene } from './row.ts'
import { addressWithLogin, type Troubled } from './troubled.ts'

export async function clusterScene(cell: Cell, server: Troubled): Promise<Scene> {
  const at = addressWithLogin(cell, server)
  const [writer, reader] = [await cell.agent('writer'), await cell.agent('reader')]
  const start = async () => {
    for (const agent of [writer, reader]) await agent.cluster.start([], { at })
  }
  await start()
  let first: string | undefined
  const seen = new Set<string>()
  reader.cluster.watch((event) => void (event.kind === 'value' && seen.add(event.key)))
  const isThere = async (id: string) => {
    const found = await reader.cluster.get(id).catch((error: unknown) => {
      cell.hear(`error: ${describeError(error)}`)
    })
    return found !== undefined && seen.has(id)
  }
  return {
    ...server,
    work: async (id) => {
      const known = first
      const reading = known === undefined ? undefined : reader.cluster.get(known)
      reading?.then(
        (found) => found ?? cell.untruths.push(`a get says that ${known} is not there`),
        () => {},
      )
      await writer.cluster.put(id, utf8Encode(id))
      first ??= id
    },
    followAdvice: async () => {
      for (const agent of [writer, reader]) await agent.cluster.leave({ isForced: true })
      first = undefined
      await start()
    },
    missing: async (ids) => {
      const there = await Promise.all(ids.map(isThere))
      return ids.filter((_, i) => !there[i])
    },
  }
}
