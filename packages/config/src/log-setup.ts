// Creates a logger from the settings `log.*`: level, format, and where the lines go.

import { resolve } from 'node:path'
import type { Logger, LogLevel } from '@myelin/base'
import { createLogger, type LogSink, type LogStream, rotatingFile, streamSink } from '@myelin/logs'
import type { CoreConfiguration } from './core-settings.ts'

export interface LogStreams {
  /** Where the lines go if no file is configured. Commands that print results use stderr. */
  readonly stdout: LogStream
  /** Called when the file cannot be written. */
  readonly stderr: LogStream
  readonly environment?: Readonly<Record<string, string | undefined>>
}

export interface ConfiguredLogger extends Disposable {
  readonly logger: Logger
  /** The least important level that is logged. It can be changed at any time. */
  level: LogLevel
  /** Closes the file. Later lines are dropped. */
  close(): void
}

export function configureLogger(
  { log }: Pick<CoreConfiguration, 'log'>,
  streams: LogStreams,
): ConfiguredLogger {
  const sink = sinkOf(log, streams)
  const close = () => sink.close()
  const configured: ConfiguredLogger = {
    logger: createLogger({ level: () => configured.level, format: log.format, sink }),
    level: log.level,
    close,
    [Symbol.dispose]: close,
  }
  return configured
}

function sinkOf(
  { file, maxBytes, maxFiles }: CoreConfiguration['log'],
  { stdout, stderr, environment }: LogStreams,
): LogSink {
  if (file === undefined) return streamSink(stdout, environment)
  const onFailure = (message: string) => void stderr.write(`${message}\n`)
  return rotatingFile({ path: resolve(file), maxBytes, maxFiles, onFailure })
}
