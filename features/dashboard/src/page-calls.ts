// The calls by which a page decides. Each is in the log, and in the audit log if the agent has one.

import { callOwner } from '@myelin/assistants'
import { type Logger, MyelinError } from '@myelin/base'
import { parameterFault } from '@myelin/feature'
import { consoleCall } from './agent-console.ts'
import type { PageNews } from './page-news.ts'
import type { PageSources } from './page-state.ts'

interface CallParts {
  readonly sources: PageSources
  readonly news: PageNews
  readonly logger: Logger
}

type Given = Readonly<Record<string, unknown>>

const readingCalls: readonly string[] = ['overview', 'thread']
/** It holds the jobs of a page, and fits in an entry of the audit log. */
const recordedLengthMax = 8000

/** With a required audit log, nothing is done that the log does not have. */
export async function pageCall(
  parts: CallParts,
  {
    name,
    given,
    signal,
  }: { readonly name: string; readonly given: Given; readonly signal: AbortSignal },
): Promise<unknown> {
  const { sources, news, logger } = parts
  const run = async (): Promise<unknown> => {
    if (name === 'act') return await act(news, given)
    const own = consoleCall(name)
    if (own !== undefined && sources.console !== undefined) return await own(sources.console, given)
    return await callOwner(await sources.human(), name, given, signal)
  }
  // The first of these opens the assistants, so that other machines can write to their owner.
  if (readingCalls.includes(name) && sources.hasAssistants?.() !== false) return await run()
  const action = recorded(name === 'act' ? `${textOf(given.view)}.${textOf(given.name)}` : name)
  const subject = subjectOf(name === 'act' ? Object(given.given) : given)
  const end = async (event: 'done' | 'failed', reason: string): Promise<void> => {
    logger.log('info', 'dashboard-action', { action, subject, outcome: event, reason })
    // The outcome is as it is, whether its record can be written or not.
    await sources.audit?.({ event, action, subject, reason }).catch(() => {})
    void news.refresh()
  }
  await sources.audit?.({ event: 'requested', action, subject, reason: '' }).catch(() => {
    throw parameterFault('nothing was done, because the audit log cannot be written')
  })
  try {
    const value = await run()
    await end('done', '')
    return value
  } catch (error) {
    await end('failed', error instanceof MyelinError ? error.code : 'UNKNOWN')
    throw error
  }
}

async function act(news: PageNews, { view, name, given }: Given): Promise<string> {
  const isTexts =
    typeof given === 'object' &&
    given !== null &&
    Object.values(given).every((value) => typeof value === 'string')
  if (typeof view !== 'string' || typeof name !== 'string' || !isTexts)
    throw parameterFault('"view" and "name" must be texts, and "given" an object of texts')
  return await news.views.act(view, name, { ...given })
}

/** What a person writes may be secret, so only what it concerns is recorded. */
function subjectOf({ text: _, ...about }: Given): string {
  return recorded(
    Object.entries(about)
      .map(([key, value]) => `${key}=${textOf(value)}`)
      .join(' '),
  )
}

function textOf(value: unknown): string {
  return typeof value === 'object' ? '?' : String(value)
}

function recorded(text: string): string {
  const rest = text.length - recordedLengthMax
  return (
    text.slice(0, recordedLengthMax).toWellFormed() + (rest > 0 ? ` (${rest} more characters)` : '')
  )
}
