// The view of the jobs as the dashboard gets it from an agent.

import type { Loose } from '@myelin/fixtures/shares/line-client'
import type { NodeAgent } from '@myelin/node'
import { runnerOf } from '../../../runtime/agent/src/features/agent-features.ts'

export async function viewOf(agent: NodeAgent) {
  const supplied: Loose = (await runnerOf(agent).supplied()).find(({ name }) => name === 'jobs')
  const view = await supplied.view()
  const page = (path: string[] = [], query = {}) => view.page({ path, query, nameOf: () => 'ann' })
  return {
    view,
    page,
    needs: () => view.needs({ nameOf: () => 'ann' }),
    block: async (id: string, path: string[] = [], query = {}) =>
      (await page(path, query)).blocks.find((one: Loose) => one.id === id),
  }
}
