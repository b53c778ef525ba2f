// myelin learn guard: masks and noises the results of a worker in another language, which starts it.

import { type DefineCommand, defineCommand } from '@myelin/command'
import type { TrainingHost } from '../../host.ts'
import { workerOptions } from '../../swarm/work-on-training.ts'

const define: DefineCommand<TrainingHost> = defineCommand
const { home, private: isPrivate, fellow } = workerOptions

export const learnGuard = define({
  name: 'learn guard',
  summary: 'Mask and noise the updates of a worker in Python, which starts this itself.',
  details: ['It talks only on its standard input and output, and ends with its input.'],
  options: {
    home,
    private: isPrivate,
    epsilon: {
      kind: 'text',
      value: 'E',
      describes: 'Refuse a task with which more could be learned about the data of this worker.',
    },
    delta: { kind: 'text', value: 'D', describes: 'The δ of that budget (default 1e-5).' },
    per: {
      kind: 'text',
      value: 'UNIT',
      values: ['site', 'example'],
      describes: 'What the budget protects: all data of the site (default), or each example.',
    },
    'whole-plan': { kind: 'flag', describes: 'Refuse a plan that the budget covers only in part.' },
    account: {
      kind: 'text',
      value: 'DIR',
      describes: 'Folder for the privacy account (default: --home).',
    },
    site: { kind: 'flag', describes: 'Sign through the running agent of --home, a standing site.' },
    fellow,
  },
  examples: ['myelin learn guard --private'],
  run: async ({ host, options, signal }) => {
    const openSigner = async () =>
      (await import('../../sites/site-signer.ts')).openSiteSigner(host, options.home)
    const parts = { ...host, ...(options.site && { openSigner }) }
    await (await import('../../guard/guard-process.ts')).serveGuard(options, parts, signal)
    return 0
  },
})
