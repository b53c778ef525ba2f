// myelin learn simulate: runs the agents and guards of many sites for a program in Python, which starts it.

import { type DefineCommand, defineCommand, numberOperand, parseCommandLine } from '@myelin/command'
import type { GuardOptions } from '../../guard/guard-process.ts'
import type { TrainingHost } from '../../host.ts'
import { learnGuard } from './guard.ts'

const define: DefineCommand<TrainingHost> = defineCommand
/** A coordinator issues no more tokens. */
const sitesMax = 1024

export const learnSimulate = define({
  name: 'learn simulate',
  summary: 'Run the agents of simulated sites for a program in Python, which starts this itself.',
  details: ['It also masks and noises their updates, and ends with its standard input.'],
  operands: { sites: { describes: 'The number of sites.' } },
  examples: ['myelin learn simulate 100'],
  run: async ({ host, operands, signal }) => {
    const sites = numberOperand('SITES', operands.sites, { min: 1, max: sitesMax })
    const { serveSites } = await import('../../simulation/sites-process.ts')
    await serveSites({ sites, host, guardOptionsOf }, signal)
    return 0
  },
})

function guardOptionsOf(words: readonly string[]): GuardOptions {
  return parseCommandLine(learnGuard, words).options as unknown as GuardOptions
}
