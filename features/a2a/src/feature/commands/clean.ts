// myelin a2a clean: deletes tasks that have ended.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { durationOption } from '@myelin/command'
import { defineA2a } from '../a2a-command.ts'
import { withSdk } from '../with-sdk.ts'

const longestMs = 10 * 365 * 86_400_000

export const a2aClean = defineA2a({
  name: 'a2a clean',
  summary: 'Delete the tasks that have ended, and free their room.',
  details: ['Stop "myelin a2a serve" first. It deletes such tasks by itself after 30 days.'],
  options: {
    'older-than': { kind: 'text', value: 'TIME', describes: 'Only those that ended before that.' },
    home: {
      kind: 'text',
      value: 'DIR',
      describes: 'Home of the agent (default: the one of this machine).',
    },
  },
  examples: ['myelin a2a clean --older-than 7d'],
  run: async ({ options, environment, host, output }) => {
    const olderThanMs = durationOption('older-than', options['older-than'], longestMs) ?? 0
    const { a2aHome } = await import('../a2a-home.ts')
    const path = join(a2aHome(host, { home: options.home, environment }), 'a2a.sqlite')
    let tasks = 0
    if (existsSync(path)) {
      const { TaskDatabase } = await withSdk()
      using database = new TaskDatabase(path)
      tasks = database.clean(new Date(Date.now() - olderThanMs).toISOString())
    }
    output.result({ tasks }, () => [`tasks that were deleted: ${tasks}`])
    return 0
  },
})
