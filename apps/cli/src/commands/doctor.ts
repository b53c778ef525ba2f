// myelin doctor: checks what an agent needs, and says what to type if something is wrong.

import { statfs } from 'node:fs/promises'
import { networkInterfaces } from 'node:os'
import { builtInFeatures } from '@myelin/agent/features'
import { MyelinError, shellWord } from '@myelin/base'
import { agentOptions, copiedText, type DefineCommand, defineCommand } from '@myelin/command'
import {
  type AgentRequest,
  type AgentSettings,
  loadAgentSettings,
  upCommand,
} from '../agent/agent-home.ts'
import type { Finding } from '../doctor/finding.ts'
import { findingLines, verdictLine } from '../doctor/finding-lines.ts'
import { examineFips } from '../doctor/fips.ts'
import { examineHidden } from '../doctor/hidden.ts'
import { examineHome, type HomeReport } from '../doctor/home.ts'
import { judgeClock, judgeNode } from '../doctor/machine.ts'
import { examineMulticast } from '../doctor/multicast.ts'
import { judgeNat } from '../doctor/nat.ts'
import {
  announcedReach,
  judgeFirewall,
  judgePort,
  judgeReach,
  type Place,
  placeOf,
} from '../doctor/network.ts'
import { listenFault, outputOf } from '../doctor/probes.ts'
import type { CliHost } from '../host.ts'
import { isInstalled, quicPackage } from '../install/installed-packages.ts'

const define: DefineCommand<CliHost> = defineCommand

const targetBytesMax = 32_768

export const doctor = define({
  name: 'doctor',
  summary: 'Find out why an agent does not work, and how to fix it.',
  details: [
    'Shows the health report of "myelin status" in full, and checks Node.js, the home of the agent, its ports, who can reach it, its NAT, its proxy, the clock, the firewall, the disk, QUIC, optional packages, multicast, and the entries and commit guards of coding agents. It changes nothing. A running agent asks its peers how it looks from outside. For a stopped one, the addresses in the setting peers are dialled.',
    'The exit code is 1 if it finds a fault, and otherwise 0. Warnings are not faults.',
  ],
  options: {
    dial: {
      kind: 'text',
      value: 'TARGET',
      describes:
        'Try an address, or those of a join token without using it up; - reads the standard input.',
    },
    ...agentOptions,
  },
  examples: [
    'myelin doctor',
    'myelin doctor --home ./alice --json',
    'myelin doctor --dial - < token',
  ],
  run: async ({ host, options, environment, output }) => {
    const { judgePackages } = await import('../doctor/packages.ts')
    const { examineQuic } = await import('../doctor/quic.ts')
    const { examineOutgoing } = await import('../doctor/outgoing.ts')
    const target = options.dial && (await copiedText(options.dial, targetBytesMax)).trim()
    const { settings, finding } = await settingsOf({ options, environment }, target !== undefined)
    const home = settings && (await examineHome(settings))
    const quic = examineQuic(settings?.configuration, isInstalled(quicPackage))
    const findings = [
      judgeNode(process.versions.node),
      ...(finding === undefined ? [] : [finding]),
      ...(settings === undefined ? [] : await examineFips(settings.configuration.crypto.isFips)),
      ...(settings === undefined ? [] : await examineFiles(settings)),
      ...(home?.findings ?? []),
      ...(settings === undefined ? [] : await examineNetwork(settings, home)),
      ...(settings === undefined
        ? []
        : await examineOutgoing(settings, { target, isRunning: home?.status !== undefined })),
      await examineMulticast(),
      judgeClock({
        nowMs: Date.now(),
        newestFileMs: home?.newestFileMs,
        isSynchronized: await isSynchronized(),
      }),
      // With a home, the health report has this line.
      ...(home === undefined ? [await examineDisk('.')] : []),
      quic,
      ...judgePackages(
        settings?.configuration,
        (name) => isInstalled(name) || (name === quicPackage && quic.state === 'ok'),
      ),
    ]
    const stoppedHome = home?.status === undefined ? settings?.home : undefined
    for (const feature of builtInFeatures)
      findings.push(...((await feature.examine?.(host, environment, stoppedHome)) ?? []))
    const isWell = findings.every(({ state }) => state !== 'fault')
    output.result({ ok: isWell, findings }, () => [
      ...findingLines(findings, output),
      '',
      verdictLine(findings),
    ])
    return isWell ? 0 : 1
  },
})

/** A folder without an agent is a fault only if you named it, or if a check that you asked for needs one. */
async function settingsOf(
  request: AgentRequest,
  isNeeded: boolean,
): Promise<{ readonly settings?: AgentSettings; readonly finding?: Finding }> {
  try {
    return { settings: await loadAgentSettings(request) }
  } catch (error) {
    if (!(error instanceof MyelinError)) throw error
    if (error.code === 'CLI_CONFIGURATION') {
      const mend = 'correct it, then run: myelin config check'
      return { finding: { about: 'settings', state: 'fault', says: error.message, mend } }
    }
    if (error.code === 'IDENTITY_KEY_FILE')
      return { finding: { about: 'home', state: 'fault', says: error.message } }
    if (error.code !== 'CLI_HOME') throw error
    const [says = ''] = error.message.split('; ')
    const { home } = request.options
    const state = home === undefined && !isNeeded ? 'warning' : 'fault'
    const mend = home === undefined ? 'myelin init' : `myelin init --home ${shellWord(home)}`
    return { finding: { about: 'home', state, says, mend } }
  }
}

async function examineFiles({ configuration }: AgentSettings): Promise<Finding[]> {
  const { missingFiles } = await import('@myelin/node')
  return missingFiles(configuration).map(({ setting, path }) => ({
    about: 'settings',
    state: 'fault',
    says: `${setting} names ${path}, which does not exist`,
    mend: 'put the file there, or change the setting',
  }))
}

async function examineNetwork(
  settings: AgentSettings,
  home: HomeReport | undefined,
): Promise<Finding[]> {
  const { configuration } = settings
  const { status } = home ?? {}
  const addresses = status?.addresses ?? configuration.listen
  const places = addresses.flatMap((one) => placeOf(one) ?? [])
  // Only TCP ports are tried here; UDP ports are separate.
  const tcp = addresses.filter((one) => one.includes('/tcp/')).flatMap((one) => placeOf(one) ?? [])
  const fixed = tcp.filter(({ port }) => port !== 0)
  // A running agent occupies its own ports.
  const tried = status === undefined ? fixed : []
  const ports = await Promise.all(
    tried.map(async (place: Place) => judgePort(place, await listenFault(place))),
  )
  const numbers = [...new Set(fixed.map(({ port }) => port))]
  const nat = home?.nat === undefined ? [] : [judgeNat(home.nat)]
  const reach = examineHidden(settings, status?.addresses) ?? [
    (places.length > 0 && announcedReach(status?.announced ?? configuration.announce)) ||
      judgeReach(places, hostsOf(), upCommand(settings)),
  ]
  return [...ports, ...reach, ...nat, await examineFirewall(numbers)]
}

async function examineFirewall(ports: readonly number[]): Promise<Finding> {
  const about = 'firewall'
  if (process.platform !== 'linux')
    return { about, state: 'ok', says: 'not checked on this system' }
  const rules = await outputOf('nft', ['list', 'ruleset'])
  if ('text' in rules) return judgeFirewall(rules.text, ports)
  if (rules.fault === 'ENOENT')
    return { about, state: 'ok', says: 'not checked, because nft is not installed' }
  return { about, state: 'ok', says: 'not checked, because only root can read its rules' }
}

async function examineDisk(folder: string): Promise<Finding> {
  const { diskHealth } = await import('@myelin/node')
  const { bavail, bsize } = await statfs(folder)
  return diskHealth(bavail * bsize, folder)
}

/** Only systemd is asked; on other systems the answer is undefined. */
async function isSynchronized(): Promise<boolean | undefined> {
  const shown = await outputOf('timedatectl', ['show', '--property=NTPSynchronized', '--value'])
  if (!('text' in shown)) return undefined
  return { yes: true, no: false }[shown.text.trim()]
}

function hostsOf(): string[] {
  return Object.values(networkInterfaces())
    .flatMap((entries) => entries ?? [])
    .map(({ address }) => address)
}
