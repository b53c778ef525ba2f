// Reads a page of the view as text.

import assert from 'node:assert/strict'
import type { Cell, Phrase, ViewPage } from '@myelin/feature'
import { ShownTrainings } from '../../src/feature/dashboard/shown-trainings.ts'
import { trainingsView } from '../../src/feature/dashboard/trainings-view.ts'

export async function pageIn(home: string): Promise<ViewPage> {
  const view = trainingsView(new ShownTrainings(home))
  const page = await view.page({ path: [], query: {}, nameOf: String })
  assert.ok(page)
  return page
}

export function textOf(cell: Cell | undefined = ''): string {
  return ([cell].flat() as Phrase[]).map(phraseText).join('').trim()
}

function phraseText(phrase: Phrase): string {
  if (typeof phrase !== 'object') return String(phrase)
  if ('text' in phrase) return phrase.text
  if ('badge' in phrase) return `[${phrase.badge}]`
  if ('durationMs' in phrase) return `${phrase.durationMs} ms`
  if ('progress' in phrase) return ''
  return `@${Object.values(phrase)}`
}

export function factsOf({ blocks }: ViewPage): Record<string, string> {
  const facts = blocks.flatMap((block) => (block.kind === 'facts' ? block.facts : []))
  return Object.fromEntries(facts.map(([label, value]) => [label, textOf(value)]))
}

/** The rows of its table, each by the names of the columns. */
export function rowsOf({ blocks }: ViewPage): Record<string, string>[] {
  const table = blocks.find((block) => block.kind === 'table')
  return (table?.rows ?? []).map(({ cells, note }) => ({
    ...Object.fromEntries(cells.map((cell, at) => [table?.columns[at], textOf(cell)])),
    ...(note !== undefined && { note: textOf(note) }),
  }))
}

export function chartsOf({ blocks }: ViewPage) {
  const charts = blocks.filter((block) => block.kind === 'chart')
  return new Map(charts.map(({ title, x, series }) => [title, { x, y: series[0]?.y }]))
}
