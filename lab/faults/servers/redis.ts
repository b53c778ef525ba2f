// The rows of Redis.

import { jobsScene } from './jobs-scene.ts'
import { troubledRedis } from './redis-server.ts'
import type { Row } from './row.ts'

const redis = { server: 'redis', version: ['redis-server', '--version'] } as const

export const redisJobs: Row = {
  ...redis,
  use: 'jobs',
  open: async (cell) => jobsScene(cell, await troubledRedis(cell, /lost/)),
}
