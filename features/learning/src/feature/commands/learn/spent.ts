// myelin learn spent: states what a restored privacy account has really spent.

import { CliError, defineCommand, usageError } from '@myelin/command'
import { trainingHome, trainingHomeOption } from '../../learn/training-record.ts'

export const learnSpent = defineCommand({
  name: 'learn spent',
  summary: 'State how much privacy budget was spent, after a restore.',
  details: [
    'A restored account counts as used up, because it lacks what was spent after the backup. Give the total, and in doubt too much. Less than the account has gives nothing back. Accounts that the backup lacks begin with this total, too.',
  ],
  options: trainingHomeOption,
  operands: { epsilon: { describes: 'The total ε, before and after the backup.' } },
  examples: ['myelin learn spent 2.5 --home ./worker'],
  run: async ({ operands, options, output }) => {
    const home = options.home ?? trainingHome
    const epsilon = Number(operands.epsilon)
    if (operands.epsilon.trim() === '' || !Number.isFinite(epsilon) || epsilon < 0)
      throw usageError('epsilon must be a number from 0, such as 2.5')
    const [{ fileStore }, { laterAccountsKey }, { stateSpent }, { accountsIn, lockTraining }] =
      await Promise.all([
        import('@myelin/base/system'),
        import('../../../privacy/account-file.ts'),
        import('../../../privacy/restored-account.ts'),
        import('../../training-folder.ts'),
      ])
    const names = [...(await accountsIn(home))]
    if ((await fileStore(home).get(laterAccountsKey)) !== undefined) names.push(laterAccountsKey)
    using _lock = names.length === 0 ? undefined : lockTraining(home)
    const accounts: string[] = []
    for (const name of names)
      if (await stateSpent(fileStore(home), name, epsilon)) accounts.push(name)
    if (accounts.length === 0)
      throw new CliError(
        'CLI_HOME',
        `there is no restored privacy account in ${home}; name its folder with --home`,
      )
    output.result({ accounts, epsilon }, () =>
      accounts.map((name) => `${name} goes on from at least ε = ${epsilon}`),
    )
    return 0
  },
})
