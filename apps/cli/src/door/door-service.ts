// What `myelin door` does: it serves the program that has started it, or those at a socket.

import type { Configuration, DoorLimits } from '@myelin/node'
import { type AgentRequest, loadAgentSettings, passphraseOf } from '../agent/agent-home.ts'
import { loadMeshSettings } from '../agent/mesh-agent.ts'
import {
  configuredHome,
  isGiven,
  loadEffectiveConfiguration,
} from '../configuration/configuration.ts'
import { homeInFolder } from './folder-home.ts'

export interface DoorRequest extends AgentRequest {
  readonly options: Parameters<typeof loadMeshSettings>[0]['options'] & { readonly stay: boolean }
  readonly only: DoorLimits
  readonly signal: AbortSignal
}

/** Resolves when the program at the standard input has gone. */
export async function serveDoorHere(request: DoorRequest): Promise<void> {
  const { configureLogger, keepHeapRoomy, servePrivately } = await import('@myelin/node')
  const { stdioStream } = await import('@myelin/transport')
  const { environment, only, signal } = request
  const { claim, ...settings } = await privateSettings(request)
  await using _claim = claim
  const { configuration } = settings
  // The standard output belongs to the program.
  const streams = { stdout: process.stderr, stderr: process.stderr, environment }
  using log = configureLogger(configuration, streams)
  using _room = configuration.limits.tuneGarbageCollection ? keepHeapRoomy() : undefined
  // A program that has gone reads nothing, and the agent still has work to finish.
  for (const stream of [process.stdout, process.stderr])
    stream.removeAllListeners('error').on('error', () => {})
  const notices = {
    onStay: request.options.stay ? () => say('door-stays') : undefined,
    onSending: () => say('door-sending'),
  }
  await servePrivately(stdioStream(), { ...settings, logger: log.logger, only, signal, ...notices })
}

/** The program waits for these lines or for the end of the process, so no setting of the log applies. */
function say(event: string): void {
  process.stderr.write(`${JSON.stringify({ level: 'info', event })}\n`)
}

/** Serves programs at a socket. They share the agent that is running. */
export async function serveDoorAt(
  path: string,
  request: DoorRequest,
): Promise<{ readonly home: string; close(): Promise<void> }> {
  const { listenForDoor } = await import('@myelin/node')
  const { home } = await loadAgentSettings(request)
  const listener = await listenForDoor(path, { home, only: request.only })
  return { home, close: () => listener.close() }
}

interface PrivateSettings {
  readonly configuration: Configuration
  /** Undefined for an agent that lives in memory. */
  readonly home: string | undefined
  readonly passphrase: string | undefined
  /** Reserves a numbered home, and keeps the process alive until it is disposed. */
  readonly claim?: AsyncDisposable
}

async function privateSettings(request: DoorRequest): Promise<PrivateSettings> {
  const { options, environment, flags } = request
  if (options.mesh || options['mesh-key'] !== undefined) {
    const settings = await loadMeshSettings({ ...request, isStart: true })
    return { ...settings, configuration: quiet(settings.configuration, settings.isLogWished) }
  }
  // Two programs in one folder are two agents, unless they ask for the one that lives there.
  const named = options.home === undefined ? undefined : await homeInFolder(options.home)
  const own = {
    options,
    environment,
    flags: { ...flags, home: named },
    ignoresFolder: named === undefined,
  }
  const loaded = await loadEffectiveConfiguration({
    ...own,
    home: await configuredHome(own),
    isStart: true,
  })
  return {
    configuration: quiet(loaded.value, isGiven(loaded, 'log.level')),
    home: loaded.value.home,
    passphrase: passphraseOf(environment),
  }
}

/**
 * The program's own output should not fill with the log of its agent, unless it asks for that. It
 * reads the log as JSON.
 */
function quiet(configuration: Configuration, isLogWished: boolean): Configuration {
  const { log } = configuration
  const level = isLogWished || log.level !== 'info' ? log.level : 'warn'
  return { ...configuration, log: { ...log, level, format: 'json' } }
}
