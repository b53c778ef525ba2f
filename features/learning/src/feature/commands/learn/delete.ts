// myelin learn delete: deletes a training that has ended.

import { CliError, defineCommand } from '@myelin/command'
import { trainingHome, trainingHomeOption } from '../../learn/training-record.ts'

export const learnDelete = defineCommand({
  name: 'learn delete',
  summary: 'Delete a training that has ended, with its result.',
  details: [
    'Take the result with "myelin learn export" first. The keys of the agent stay in the folder.',
  ],
  options: {
    ...trainingHomeOption,
    force: { kind: 'flag', describes: 'Also delete an unfinished training, and privacy accounts.' },
  },
  examples: ['myelin learn delete'],
  run: async ({ options, output }) => {
    const home = options.home ?? trainingHome
    const { deleteTraining } = await import('../../training-folder.ts')
    const deleted = await deleteTraining(home, { force: options.force })
    if (deleted.length === 0)
      throw new CliError('CLI_HOME', `there is no training in ${home}; name its folder with --home`)
    output.result({ deleted }, () => [`deleted ${deleted.join(', ')}`])
    return 0
  },
})
