// myelin status: one screen on an agent, and an exit code for monitors.

import { resolve } from 'node:path'
import { ownVersion, redactAddresses } from '@myelin/base'
import { agentOptions, alignColumns, defineCommand, printable } from '@myelin/command'
import type { ControlStatus } from '@myelin/node'
import { spanText } from '@myelin/node'
import { choiceLines, choiceOf } from '../agent/agent-choice.ts'
import { loadAgentSettings } from '../agent/agent-home.ts'
import { askAgent } from '../doctor/agent-report.ts'
import type { Finding } from '../doctor/finding.ts'
import { findingLines, verdictLine } from '../doctor/finding-lines.ts'

const exitCodes = { ok: 0, fault: 1, warning: 3 } as const
const addressesShown = 3
const machinesShown = 6
/** The head of the screen already says what is well with these. */
const inHead: ReadonlySet<string> = new Set(['peers', 'mail'])

export const status = defineCommand({
  name: 'status',
  summary: 'Show whether the agent runs and is well.',
  details: [
    'Shows the agent, its peers and its mail, then each trouble with advice, and one line for each feature in use. It changes nothing and contacts no other machine. "myelin doctor" also checks the machine and the network.',
    'All commands choose their agent alike: the home of --home, of MYELIN_HOME or of the configuration; else .myelin in this folder; else the first running agent in your data folder; else a stopped one there. The line "chosen" says which applies.',
    'The exit code is 0 if all is well, 1 if there is a fault or the agent is not running, and 3 if there are only warnings.',
  ],
  options: agentOptions,
  examples: ['myelin status', 'myelin status --home ./alice --json'],
  run: async ({ options, environment, output }) => {
    const settings = await loadAgentSettings({ options, environment })
    const { presence, finding, status: told, lines: health } = await askAgent(settings)
    // People paste this screen into reports, and monitors store it.
    const found = told && { ...told, addresses: told.addresses.map(redactAddresses) }
    const isRunning = presence === 'running'
    const lines = isRunning ? health : [{ ...finding, state: 'fault' as const }, ...health]
    const state =
      (['fault', 'warning'] as const).find((one) => lines.some((line) => line.state === one)) ??
      'ok'
    const home = resolve(settings.home)
    const choice = await choiceOf(settings, { options, environment }, isRunning)
    const head = found ? headRows(found, home, spanText) : [['home', printable(home)]]
    output.result({ state, isRunning, home, choice, ...found, lines }, () => [
      ...alignColumns([...head, ...choiceLines(choice)]),
      '',
      ...findingLines(condensed(lines), output),
      '',
      verdictLine(lines),
    ])
    return exitCodes[state]
  },
})

function headRows(
  found: ControlStatus,
  home: string,
  spanText: (ms: number) => string,
): string[][] {
  const { agent, name, pid, version = '0.1', startedMs, mail, machines } = found
  const places = found.addresses.map((address) => address.replace(`/p2p/${agent}`, ''))
  const more = places.length - addressesShown
  const upgrade = version === ownVersion() ? '' : `; this command is ${ownVersion()}`
  const since =
    startedMs === undefined
      ? ''
      : `, since ${new Date(startedMs).toISOString().slice(0, 16).replace('T', ' ')} UTC (${spanText(Math.max(0, Date.now() - startedMs))})`
  const names = (machines ?? []).flatMap((one) =>
    one.isConnected ? [printable(one.name || one.agent, 52)] : [],
  )
  const listed = [...names.slice(0, machinesShown), ...(names.length > machinesShown ? ['…'] : [])]
  const known = machines === undefined ? '' : ` of ${machines.length} known`
  return [
    ['agent', `${printable(name)} ${agent}`],
    ['home', printable(home)],
    ['version', `${printable(version)}${upgrade}`],
    ['running', `process ${pid}${since}`],
    ...places.slice(0, addressesShown).map((address) => ['address', printable(address)]),
    ...(more > 0 ? [['', `and ${more} more: myelin status --json`]] : []),
    ...(places.length === 0 ? [['address', 'none']] : []),
    [
      'peers',
      `${found.peers} connected${known}${listed.length > 0 ? `: ${listed.join(', ')}` : ''}`,
    ],
    ...machineLines(machines ?? [], spanText).map((line) => ['', line]),
    ...(mail === undefined
      ? []
      : [
          ['mail', `${mail.unread} unread, ${mail.outbox} in the outbox, ${mail.deadLetters} dead`],
        ]),
  ]
}

/** The connected ones first, and then those that were seen last. */
function machineLines(
  machines: NonNullable<ControlStatus['machines']>,
  spanText: (ms: number) => string,
): string[] {
  const rows = machines
    .toSorted(
      (a, b) =>
        Number(b.isConnected) - Number(a.isConnected) ||
        (b.lastContactMs ?? 0) - (a.lastContactMs ?? 0),
    )
    .slice(0, machinesShown)
    .map(({ agent, name, isConnected, isSilent, address, version, lastContactMs }) => {
      const away =
        lastContactMs === undefined
          ? 'not connected'
          : `last contact ${spanText(Math.max(0, Date.now() - lastContactMs))} ago`
      return [
        printable(name || agent, 52),
        `version ${printable(version ?? 'unknown')}`,
        isSilent ? `no answer, ${away}` : isConnected ? 'connected' : away,
        printable(address?.replace(`/p2p/${agent}`, '') ?? 'no address', 80),
      ]
    })
  const more = machines.length - rows.length
  return [...alignColumns(rows), ...(more > 0 ? [`and ${more} more: myelin status --json`] : [])]
}

/** Every trouble, the faults first, and then the first line of each subject that has none. */
function condensed(lines: readonly Finding[]): Finding[] {
  const troubles = ['fault', 'warning'].flatMap((one) => lines.filter(({ state }) => state === one))
  const well = [...Map.groupBy(lines, ({ about }) => about)].flatMap(([about, all]) =>
    inHead.has(about) || all.some(({ state }) => state !== 'ok') ? [] : all.slice(0, 1),
  )
  return [...troubles, ...well.map(({ mend: _mend, ...line }) => line)]
}
