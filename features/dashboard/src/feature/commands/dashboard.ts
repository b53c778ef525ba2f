// myelin dashboard: opens the page on which the person who owns an agent watches it, and answers its assistants.

import type { DefineCommand } from '@myelin/command'
import { defineCommand } from '@myelin/command'
import type { DashboardHost } from './find-agent.ts'

const define: DefineCommand<DashboardHost> = defineCommand

export const dashboard = define({
  name: 'dashboard',
  summary: 'Open the page on which you watch jobs, machines and trainings, and answer questions.',
  details: [
    'Prints a link and opens it in your browser. The link works once and for five minutes; run the command again for another. The page stays signed in until its tab is closed.',
    'The page comes from the agent that "myelin status" shows. One in your data folder is started in the background if it is not running. If you have none, the page comes from the background agent of this machine.',
  ],
  options: {
    'no-open': { kind: 'flag', describes: 'Only print the link.' },
    home: {
      kind: 'text',
      value: 'DIR',
      describes: 'Use the running agent with this home.',
    },
    machine: {
      kind: 'flag',
      describes: 'Use the background agent of this machine, which serves your coding agents.',
    },
  },
  examples: ['myelin dashboard', 'myelin dashboard --no-open'],
  run: async ({ host, options, environment, output, signal }) => {
    const { dashboardLink } = await import('./find-agent.ts')
    const url = await dashboardLink({ host, options, environment, output, signal })
    if (!options['no-open'] && !output.isJson) {
      const { openBrowser } = await import('./browser.ts')
      openBrowser(url)
    }
    output.result({ url }, () => [url])
    return 0
  },
})
