// Where systemd and launchd keep the service of a home, and the commands that turn it on and off.

import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, realpathSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { CliError, type OptionSpecs, printableReason, usageError } from '@myelin/command'

type Environment = Readonly<Record<string, string | undefined>>
type Words = readonly [program: string, ...rest: string[]]

/** Stopping a service waits for its agent. */
const commandMs = 120_000

export const managerOptions = {
  work: {
    kind: 'text',
    value: 'QUEUE',
    describes: 'The service of a worker for this queue, instead of that of the agent.',
  },
  system: {
    kind: 'flag',
    describes:
      'A systemd unit of the machine instead of your own. It needs root, and runs as the owner of the home.',
  },
  manager: {
    kind: 'text',
    value: 'NAME',
    values: ['systemd', 'launchd'],
    describes: 'Service manager: systemd (default on Linux) or launchd (default on macOS).',
  },
} as const satisfies OptionSpecs

export interface Service {
  readonly manager: 'systemd' | 'launchd'
  readonly name: string
  readonly file: string
  readonly secretsFile: string
  /** For proxy variables with a login. Only systemd can read such a file. */
  readonly proxyFile?: string
  /** Makes the manager read its files again. */
  readonly reload: readonly Words[]
  /** Makes it start with the machine or the login. */
  readonly enable: readonly Words[]
  readonly start: Words
  /** Stops it, and undoes `enable`. */
  readonly disable: Words
  /** Fails if the manager has not loaded the service, so that there is nothing to disable. */
  readonly isLoaded?: Words
}

/** The name follows from the home and the queue alone, so the service of each agent and worker is found again. */
export function serviceOf(
  home: string,
  options: {
    readonly system: boolean
    readonly manager: string | undefined
    readonly work?: string | undefined
  },
  environment: Environment,
): Service {
  const usual: Partial<Record<NodeJS.Platform, string>> = { linux: 'systemd', darwin: 'launchd' }
  const { system: isSystem, manager = usual[process.platform] } = options
  const whole = existsSync(home) ? realpathSync(home) : resolve(home)
  const word = basename(basename(whole).startsWith('.') ? dirname(whole) : whole)
  const labelOf = (shown: string, text: string) =>
    `${shown.replace(/[^A-Za-z0-9]+/g, '-').slice(0, 32)}-${createHash('sha256').update(text).digest('hex').slice(0, 8)}`
  const worker = options.work === undefined ? '' : `-work-${labelOf(options.work, options.work)}`
  const name = `myelin-${labelOf(word, whole)}${worker}`
  const settings = isSystem ? '/etc' : environment.XDG_CONFIG_HOME || join(homedir(), '.config')
  const secretsFile = join(settings, 'myelin', `${name}.env`)
  if (manager === 'systemd') {
    const unit = `${name}.service`
    const scope = isSystem ? [] : ['--user']
    const systemctl = (...words: string[]): Words => ['systemctl', ...scope, ...words]
    return {
      manager,
      name,
      secretsFile,
      proxyFile: join(settings, 'myelin', `${name}.proxy.env`),
      file: join(settings, 'systemd', isSystem ? 'system' : 'user', unit),
      reload: [systemctl('daemon-reload')],
      enable: [systemctl('enable', unit)],
      start: systemctl(options.work === undefined ? 'start' : 'restart', unit),
      disable: systemctl('disable', '--now', unit),
    }
  }
  if (manager !== 'launchd')
    throw usageError('services need systemd or launchd; name one with --manager')
  if (isSystem) throw usageError('--system needs systemd; leave it out')
  const file = join(homedir(), 'Library', 'LaunchAgents', `${name}.plist`)
  const domain = `gui/${process.getuid?.()}`
  return {
    manager,
    name,
    secretsFile,
    file,
    reload: [],
    enable: [],
    start: ['launchctl', 'bootstrap', domain, file],
    disable: ['launchctl', 'bootout', `${domain}/${name}`],
    isLoaded: ['launchctl', 'print', `${domain}/${name}`],
  }
}

/** Throws `CLI_SERVICE`, whose message ends with `mend`. */
export async function tell(
  words: Words,
  environment: Environment,
  mend: string,
  what: string = `"${words.join(' ')}"`,
): Promise<void> {
  const [program, ...rest] = words
  try {
    await promisify(execFile)(program, rest, { env: environment, timeout: commandMs })
  } catch (cause) {
    const { code, stderr = '' } = cause as { readonly code?: unknown; readonly stderr?: string }
    const why =
      code === 'ENOENT' ? `${program} is not installed` : stderr.trim() || `exit code ${code}`
    const message = `${what} failed: ${printableReason(why)}; ${mend}`
    throw new CliError('CLI_SERVICE', message, { cause })
  }
}

export async function isLoaded(
  { isLoaded: words }: Service,
  environment: Environment,
): Promise<boolean> {
  if (words === undefined) return true
  return await tell(words, environment, '').then(
    () => true,
    () => false,
  )
}
