/** Writes the log of an agent, without secrets. Programs get it from `myelin`. */

export { rotatingFile } from './log-file.ts'
export { type LogSink, type LogStream, streamSink, wantsColour } from './log-sink.ts'
export { createLogger, type LoggerOptions } from './logger.ts'
