// Plain jobs beside those of another checkout, which MYELIN_BASELINE names.

import { execFileSync } from 'node:child_process'
import { type Contest, costOf } from '../harness.ts'
import { Crew } from './crew.ts'

export const baselineTitle = 'plain jobs'

export async function* besideBaseline(checkout: string): AsyncGenerator<Contest> {
  const commit = execFileSync('git', ['rev-parse', '--short=8', 'HEAD'], { cwd: checkout })
  const peer = `Myelin ${commit}`.trim()
  for (const place of ['submitter', 'Redis', 'NATS'] as const) {
    await using current = await Crew.myelin(place)
    await using earlier = await Crew.myelin(place, checkout)
    const title = `${baselineTitle} in ${place === 'submitter' ? 'SQLite' : place}`
    yield {
      title,
      metrics: [{ metric: title, unit: 'jobs/s', goals: [{ peer, atLeast: 1 }] }, costOf(title)],
      contenders: Object.entries({ myelin: current, [peer]: earlier }).map(([name, crew]) => ({
        name,
        sample: () => crew.jobs(100, 1000).then(({ perSecond, costUs }) => [perSecond, costUs]),
      })),
    }
  }
}
