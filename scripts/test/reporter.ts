// The reporter of node:test inside host.ts: tells the runner the result of each test.

import type { TestEvent } from 'node:test/reporters'
import { inspect } from 'node:util'
import { tell } from './events.ts'

// biome-ignore lint/style/noDefaultExport: node:test loads a reporter so.
export default async function* report(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  /** The file, its suites and the test: results come in the order in which the tests are written. */
  const names: string[] = []
  for await (const { type, data } of events) {
    // Among them are errors that a test causes after it has ended.
    if (type === 'test:diagnostic' && data.message.startsWith('Error')) yield `${data.message}\n`
    if (type === 'test:start') names.splice(data.nesting, names.length, data.name)
    if (type !== 'test:pass' && type !== 'test:fail') continue
    const [file = '', ...titles] = [...names.slice(0, data.nesting), data.name]
    const { duration_ms: ms, type: kind } = data.details
    const test = { file, title: titles.join(' > '), ms, isSlow: data.tags.includes('slow') }
    const skip = Reflect.get(data, 'expectFailure')
      ? 'it is expected to fail'
      : (data.skip ?? data.todo)
    if (type === 'test:fail') {
      const { error } = data.details
      if (kind === 'suite' && Reflect.get(error, 'failureType') === 'subtestsFailed') continue
      tell({ kind: 'result', ...test, outcome: 'failed', detail: explain(error.cause ?? error) })
    } else if (skip !== undefined && skip !== false) {
      const detail = skip === true ? 'no reason given' : skip
      tell({ kind: 'result', ...test, outcome: 'skipped', detail })
    } else if (kind !== 'suite') tell({ kind: 'result', ...test, outcome: 'passed', detail: '' })
  }
}

function explain(error: unknown): string {
  if (!(error instanceof Error)) return typeof error === 'string' ? error : inspect(error)
  const lines = (error.stack ?? error.message).split('\n')
  const own = lines.filter((line) => !/^\s+at .*\bnode:/.test(line)).join('\n')
  return error.cause === undefined ? own : `${own}\ncaused by ${explain(error.cause)}`
}
