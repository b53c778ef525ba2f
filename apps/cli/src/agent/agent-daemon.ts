// Runs the daemon for `up` and `listen`: its log, its first line and its orderly end.

import { realpathSync, statSync } from 'node:fs'
import { builtInFeatures } from '@myelin/agent/features'
import { describeError } from '@myelin/base'
import type { OptionSpecs } from '@myelin/command'
import { alignColumns, type Output, printable } from '@myelin/command'
import type { Configuration, DaemonOptions, LogStream, NodeAgent } from '@myelin/node'
import { lastWordsMs } from '../services.ts'
import type { AgentSettings } from './agent-home.ts'
import { notePresence, openingLines } from './agent-presence.ts'

const featureOptions = builtInFeatures.flatMap(({ daemonOptions = {} }) =>
  Object.entries(daemonOptions),
)

/** Options for the settings that are used most. */
export const daemonOptions = {
  name: {
    kind: 'text',
    value: 'NAME',
    describes: 'Name of the agent, as others see it (setting name).',
  },
  listen: {
    kind: 'text',
    value: 'ADDR',
    repeats: true,
    describes:
      'Address to listen on, such as /ip4/0.0.0.0/tcp/4001; port 0 chooses a free port (setting listen).',
  },
  peer: {
    kind: 'text',
    value: 'ADDR',
    repeats: true,
    describes: 'Peer to connect to; the address ends in /p2p/<agent id> (setting peers).',
  },
  ...(Object.fromEntries(featureOptions) as Record<never, never>),
} as const satisfies OptionSpecs

export interface DaemonOptionValues {
  readonly name: string | undefined
  readonly listen: readonly string[]
  readonly peer: readonly string[]
}

/** The settings that the options stand for. With `--json`, a log on the standard output is JSON too. */
export function settingFlags(
  options: DaemonOptionValues,
  isJson: boolean,
): Record<string, string | readonly string[] | undefined> {
  const { name, listen, peer } = options
  return {
    name,
    listen: listen.length > 0 ? listen : undefined,
    peers: peer.length > 0 ? peer : undefined,
    ...featureFlags(options),
    'log.format': isJson ? 'json' : undefined,
  }
}

/** These options are for an agent that is about to start. A running agent keeps its settings. */
export function isConfigured(options: DaemonOptionValues): boolean {
  const { name, listen, peer } = options
  if (Object.keys(featureFlags(options)).length > 0) return true
  return name !== undefined || listen.length > 0 || peer.length > 0
}

/** The settings for those options of features that were given. */
function featureFlags(options: object): Record<string, string | readonly string[]> {
  const values = new Map<string, string | boolean | readonly string[] | undefined>(
    Object.entries(options),
  )
  const given = featureOptions.flatMap(([name, { setting }]) => {
    const value = values.get(name)
    if (value === true) return [[setting, 'true']]
    return value && value.length > 0 ? [[setting, value]] : []
  })
  return Object.fromEntries(given)
}

export interface DaemonRun {
  readonly output: Output
  readonly environment: Readonly<Record<string, string | undefined>>
  /** Aborts when the daemon should end. */
  readonly signal: AbortSignal
  /** Where the log goes if log.file names no file. */
  readonly logs: LogStream
  readonly prepare?: (agent: NodeAgent) => void
  readonly started?: () => void
  /** Prints messages that nothing else handles. */
  readonly show?: DaemonOptions['show']
  /** Reads the configuration as at the start, for "myelin config reload". */
  readonly readAgain?: () => Promise<Configuration>
}

/** Resolves when the daemon has ended. */
export async function runDaemon(settings: AgentSettings, run: DaemonRun): Promise<void> {
  const { configureLogger, keepHeapRoomy, startDaemon } = await import('@myelin/node')
  const { output, environment, signal, logs: stdout, prepare, show, readAgain: read } = run
  const isRead = output.isTerminal && !output.isJson
  const configuration = isRead ? quiet(settings) : settings.configuration
  using log = configureLogger(configuration, { stdout, stderr: process.stderr, environment })
  const { logger } = log
  const readAgain =
    read &&
    (async () => {
      const again = await read()
      log.level = (isRead ? quiet({ ...settings, configuration: again }) : again).log.level
      return again
    })
  const { tuneGarbageCollection, memoryBytesMax } = configuration.limits
  using _room = tuneGarbageCollection ? keepHeapRoomy(memoryBytesMax) : undefined
  const down = new AbortController()
  const daemon = await startDaemon({
    configuration: settings.configuration,
    home: settings.home,
    passphrase: settings.passphrase,
    logger,
    stop: () => down.abort(),
    logFile: configuration.log.file ?? fileBehind(stdout),
    ...(prepare && { prepare }),
    ...(show && { show }),
    ...(readAgain && { readAgain }),
  })
  const { containedFault } = await import('@myelin/guard')
  const count = (error: unknown) => daemon.agent.security.log.record(containedFault('task', error))
  process.on('uncaughtExceptionMonitor', count)
  using _counting = { [Symbol.dispose]: () => void process.off('uncaughtExceptionMonitor', count) }
  // An agent also runs on a disk that is full or read-only.
  await settings.noteStart?.(logger).catch((error: unknown) => {
    logger.log('warn', 'start-not-noted', { reason: describeError(error) })
  })
  if (isRead) for (const line of openingLines(daemon.agent, settings.home)) output.note(line)
  else showStart(output, daemon.agent, settings.home)
  run.started?.()
  {
    using _presence = isRead ? notePresence(daemon.agent, output) : undefined
    await aborted(AbortSignal.any([signal, down.signal]))
  }
  if (!output.isJson) output.note('finishing open work; a second signal ends the agent at once')
  await daemon.close()
  // As after a signal, nothing that is still open may keep the process alive.
  if (down.signal.aborted) setTimeout(() => process.exit(), lastWordsMs).unref()
}

/** The file into which a shell has redirected a stream. Only Linux tells. */
function fileBehind(stream: LogStream): string | undefined {
  try {
    const link = `/proc/self/fd/${(stream as { readonly fd?: number }).fd}`
    return statSync(link).isFile() ? realpathSync(link) : undefined
  } catch {
    return undefined
  }
}

/**
 * In a terminal, the opening lines replace the info lines of the log. The log therefore starts at
 * warnings, unless it has a file of its own or a level was requested. A level of info in a file
 * counts as not requested, because "myelin init" writes it.
 */
function quiet({ configuration, isLogWished }: AgentSettings): Configuration {
  const { log } = configuration
  if (isLogWished || log.file !== undefined || log.level !== 'info') return configuration
  return { ...configuration, log: { ...log, level: 'warn', format: 'pretty' } }
}

function showStart(output: Output, agent: NodeAgent, home: string): void {
  const { id, name, addresses } = agent
  if (output.isJson) {
    output.record({ event: 'ready', agent: id, name, home, addresses }, () => '')
    return
  }
  const lines = alignColumns([
    ['agent', id],
    ['name', printable(name)],
    ['home', printable(home)],
    ...addresses.map((address) => ['address', address]),
  ])
  for (const line of lines) output.note(line)
  if (addresses.length === 0)
    output.note(
      'This agent does not listen, so others cannot connect to it. To change that, set listen.',
    )
}

/** Resolves when the signal aborts. */
export function aborted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve()
  return new Promise((resolve) => {
    signal.addEventListener('abort', () => resolve(), { once: true })
  })
}
