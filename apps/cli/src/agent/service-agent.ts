// Runs an agent for one task of a feature, such as a bridge.

import type { Logger } from '@myelin/base'
import type { Output, RunContext, ServiceContext } from '@myelin/command'
import { createLogger, type NodeAgent, streamSink } from '@myelin/node'
import { runDaemon, settingFlags } from './agent-daemon.ts'
import { loadMeshSettings } from './mesh-agent.ts'
import type { serviceOptions } from './service-options.ts'

type Context = RunContext<typeof serviceOptions, Record<never, never>, object>

/** Resolves when the agent has ended. Rejects if `open` does. */
export async function runService(
  context: ServiceContext,
  open: (agent: NodeAgent, started: Promise<void>) => Promise<AsyncDisposable>,
): Promise<void> {
  const { options, environment, output, signal } = context as Context
  const flags = settingFlags(options, output.isJson)
  const settings = await loadMeshSettings({ options, environment, flags, isStart: true })
  const failed = new AbortController()
  const started = Promise.withResolvers<void>()
  let opening: Promise<AsyncDisposable> | undefined
  const close = async () => await (await opening?.catch(() => undefined))?.[Symbol.asyncDispose]()
  signal.addEventListener('abort', () => void close(), { once: true })
  await runDaemon(settings, {
    output,
    environment,
    signal: AbortSignal.any([signal, failed.signal]),
    logs: process.stderr,
    started: started.resolve,
    prepare: (agent) => {
      opening = open(agent, started.promise)
      opening.catch((error: unknown) => failed.abort(error))
    },
  })
  await close()
  if (failed.signal.aborted) throw failed.signal.reason
}

export function warningLogger(output: Output, environment: ServiceContext['environment']): Logger {
  const sink = streamSink(output.logStream, environment)
  return createLogger({ level: 'warn', format: output.isJson ? 'json' : 'pretty', sink })
}
