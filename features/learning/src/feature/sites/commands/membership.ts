// myelin site join, status, change and leave.

import {
  agentOptions,
  alignColumns,
  copiedText,
  defineCommand,
  printable,
  printableReason,
  usageError,
} from '@myelin/command'
import { confinementOf, lostConfinement, lostWarning } from '@myelin/command/surroundings'
import type { SiteStatus } from '../site-status.ts'
import { endText, spendingText, stateText, termFacts } from '../site-words.ts'
import { givesSetup, launchOf, setupOptions, termsOf } from './setup-options.ts'
import { openSite } from './site-agent.ts'

const tokenBytesMax = 32_768
const notRunning =
  'the agent is not running; start it with "myelin up", or "myelin service install"'

/** --json has all of them. */
const pastShownMax = 5

export const siteJoin = defineCommand({
  name: 'site join',
  summary: 'Join a coordinator once, and take part in its experiments from then on.',
  details: [
    'The agent stores the site, and runs the training programs that you approve. It needs Python with the package myelin. To join a further coordinator, give only its token.',
    'Other users of this machine can see a token on the command line, so prefer - and the standard input.',
  ],
  options: { ...setupOptions, ...agentOptions },
  operands: {
    token: { describes: 'From "myelin invite" at the coordinator, or - for the standard input.' },
  },
  examples: ['myelin site join - --data ./patients --epsilon 8 --private < token'],
  run: async ({ host, operands, options, environment, output, signal }) => {
    const setup = givesSetup(options) && {
      terms: termsOf(options, environment),
      launch: await launchOf(options, environment),
    }
    const token = (await copiedText(operands.token, tokenBytesMax)).trim()
    await using agent = await openSite(host, options)
    const joined = await agent.call('site-join', { token, ...setup }, signal)
    const status = await agent.call('site-status', {}, signal)
    const lost = lostConfinement(confinementOf(), confinementOf(status.processId ?? process.ppid))
    if (lost.length > 0) output.note(`warning: ${lostWarning(false, lost)}`)
    output.result({ ...joined, ...status }, () => [
      `joined ${printable(joined.name)} ${joined.agent} as a site`,
      ...statusLines(status),
    ])
    return 0
  },
})

export const siteStatus = defineCommand({
  name: 'site status',
  summary: 'Show the terms of the site, its spent budget and its experiments.',
  options: agentOptions,
  examples: ['myelin site status'],
  run: async ({ host, options, output, signal }) => {
    await using agent = await openSite(host, options)
    const status = await agent.call('site-status', {}, signal)
    output.result(status, () => statusLines(status))
    return 0
  },
})

export const siteChange = defineCommand({
  name: 'site change',
  summary: 'Change the terms of the site.',
  details: [
    'What you leave out stays, and so does what is spent. A running program starts again. --python and --env together replace the interpreter and all variables with those of this command.',
  ],
  options: {
    ...setupOptions,
    'allow-plain': { kind: 'flag', describes: 'Undo --private.' },
    ...agentOptions,
  },
  examples: ['myelin site change --epsilon 10'],
  run: async ({ host, options, environment, output, signal }) => {
    if (options.private && options['allow-plain'])
      throw usageError('--private and --allow-plain exclude each other; give one of them')
    if (!givesSetup(options) && !options['allow-plain'])
      throw usageError('say what to change, such as --epsilon E or --data DIR')
    if (options.env.length > 0 && options.python === undefined)
      throw usageError('--env replaces how programs start, so give --python too')
    await using agent = await openSite(host, options)
    const before = (await agent.call('site-status', {}, signal)).terms
    const isPrivate = before.isPrivate && !options['allow-plain']
    const terms = termsOf(options, environment, { ...before, isPrivate })
    const launch = options.python === undefined ? undefined : await launchOf(options, environment)
    await agent.call('site-change', { terms, launch }, signal)
    const status = await agent.call('site-status', {}, signal)
    output.result(status, () => statusLines(status))
    return 0
  },
})

export const siteLeave = defineCommand({
  name: 'site leave',
  summary: 'Stop being a site, and delete its programs and their output.',
  details: [
    'A running program ends. The privacy account stays. To leave only one coordinator, run "myelin trust remove" for it.',
  ],
  options: agentOptions,
  examples: ['myelin site leave'],
  run: async ({ host, options, output, signal }) => {
    await using agent = await openSite(host, options)
    await agent.call('site-leave', {}, signal)
    output.result({ hasLeft: true }, () => [
      'this agent is no site any more; its privacy account stays',
    ])
    return 0
  },
})

function statusLines(status: SiteStatus): string[] {
  const { isRunning, coordinators, experiments, programs, problems, past = [] } = status
  const count = (wanted: string) => programs.filter(({ state }) => state === wanted).length
  const rows = [
    ...termFacts(status),
    ...coordinators.map(({ agent, name, isConnected, problem }) => [
      'coordinator',
      `${printable(name)} ${agent}${isConnected ? ', connected' : problem ? `, away: ${problem}` : ''}`,
    ]),
    [
      'programs',
      `${count('approved')} approved, ${count('waiting')} waiting; see "myelin site programs"`,
    ],
    ...experiments.map((one) => ['experiment', `${one.name}: this site ${stateText(one)}`]),
    ...past
      .slice(0, pastShownMax)
      .map((one) => [
        'past',
        `${one.name}: this site ${endText(one)}; spent: ${spendingText(one)}`,
      ]),
    ['output', status.output],
    ...[...problems, ...(isRunning ? [] : [notRunning])].map((problem) => ['problem', problem]),
  ]
  return alignColumns(rows.map((row) => row.map((cell) => printableReason(cell))))
}
