// Structured logs: one event per line, as JSON for programs or in colour for people. The content of
// a field can never break a line, end an event or control the terminal, so a peer cannot forge an
// event.

import { styleText } from 'node:util'
import type { Clock, LogFields, Logger, LogLevel } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { type PlainValue, plainFields } from './log-fields.ts'
import type { LogSink } from './log-sink.ts'

export interface LoggerOptions {
  /** The least important level that is logged. A function is called for each event. */
  readonly level: LogLevel | (() => LogLevel)
  readonly format: 'json' | 'pretty'
  readonly sink: LogSink
  /** The source of the times. The default is the system's clock. */
  readonly clock?: Pick<Clock, 'wallMs'>
  /** Further field names that contain secrets, in addition to those that are always recognised. */
  readonly redact?: readonly string[]
  /** Whether the pretty format uses colours. The default depends on the sink. */
  readonly colour?: boolean
}

const ranks: Readonly<Record<LogLevel, number>> = { trace: 0, debug: 1, info: 2, warn: 3, error: 4 }

/** Names that every line uses itself. A field with such a name is written as `field.NAME`. */
const ownNames: ReadonlySet<string> = new Set(['time', 'level', 'event'])

type Render = (time: string, level: LogLevel, event: string, fields: LogRecord) => string
type LogRecord = Readonly<Record<string, PlainValue>>

/** Creates a logger for the port of the package base. `log` and `child` never throw. */
export function createLogger(options: LoggerOptions): Logger {
  const { level, format, sink } = options
  const clock = options.clock ?? systemClock
  const render = format === 'json' ? renderJson : renderPretty(options.colour ?? sink.hasColour)
  const redact = new Set((options.redact ?? []).map((word) => word.toLowerCase()))
  const levelNow = typeof level === 'function' ? level : () => level

  const loggerWith = (inherited: LogFields): Logger => ({
    log: (at, event, fields) => {
      if (ranks[at] < ranks[levelNow()]) return
      try {
        const plain = plainFields(fields ? { ...inherited, ...fields } : inherited, { redact })
        sink.write(`${render(new Date(clock.wallMs()).toISOString(), at, event, plain)}\n`)
      } catch {
        // A log line must never interrupt the caller's work.
      }
    },
    child: (fields) => loggerWith({ ...inherited, ...fields }),
  })
  return loggerWith({})
}

const renderJson: Render = (time, level, event, fields) => {
  const line: Record<string, PlainValue> = Object.create(null)
  line.time = time
  line.level = level
  line.event = event
  for (const [name, value] of Object.entries(fields)) line[ownName(name)] = value
  return escapeInvisible(JSON.stringify(line))
}

function ownName(name: string): string {
  return ownNames.has(name) ? `field.${name}` : name
}

type Style = Parameters<typeof styleText>[0]

const colours: Readonly<Record<LogLevel, Style>> = {
  trace: 'gray',
  debug: 'cyan',
  info: 'green',
  warn: 'yellow',
  error: 'red',
}

function renderPretty(hasColour: boolean): Render {
  const paint = (style: Style, text: string) =>
    hasColour ? styleText(style, text, { validateStream: false }) : text
  return (time, level, event, fields) => {
    const pairs = Object.entries(fields).map(
      ([name, value]) => ` ${paint('dim', `${bare(name)}=`)}${bare(value)}`,
    )
    const label = paint(colours[level], level.toUpperCase().padEnd(5))
    return `${paint('dim', time)} ${label} ${bare(event)}${pairs.join('')}`
  }
}

/** Returns the text unchanged if it is unambiguous, and otherwise quoted as in JSON. */
function bare(value: PlainValue): string {
  if (typeof value === 'string' && /^[\w./:@+,-]+$/.test(value)) return value
  return escapeInvisible(JSON.stringify(value))
}

/**
 * Escapes characters that JSON leaves unchanged, but that control terminals or end a line for some
 * readers: DEL, the C1 controls, the line and paragraph separators, and the marks that change the
 * direction of text.
 */
function escapeInvisible(json: string): string {
  return json.replace(
    /[\u007f-\u009f\u061c\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
