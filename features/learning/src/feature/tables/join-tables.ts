// A site of a training on tables as one process.

import { basename } from 'node:path'
import { setImmediate as pause } from 'node:timers/promises'
import { fileStore, systemClock, systemRandom } from '@myelin/base/system'
import { alignColumns, type Output, printableReason, usageError } from '@myelin/command'
import { publicKeyOf } from '@myelin/identity'
import type { Table, TableOptionValues } from '@myelin/tables'
import type { Quality, SiteReport } from '../../tables/table-report.ts'
import { runTableWorker } from '../../tables/training/table-worker.ts'
import { counted, qualitySentence } from '../../tables/use/report-facts.ts'
import {
  biasWarnings,
  classCells,
  qualitySentences,
  qualityWarnings,
  rowWarnings,
} from '../../tables/use/report-verdict.ts'
import type { WorkerLine } from '../swarm/events.ts'
import { asWorker, type WorkerOptions, type WorkerParts } from '../swarm/work-on-training.ts'
import { modelSaver } from './model-saver.ts'
import { openSiteTable } from './site-table.ts'

export interface SiteOptions extends WorkerOptions, TableOptionValues {
  readonly data: string
  readonly save: string | undefined
  readonly share: string | undefined
}

export type SiteLine =
  | WorkerLine
  | { readonly event: 'note'; readonly text: string; readonly isDoubt?: true }
  | {
      readonly event: 'ended'
      readonly report?: SiteReport
      readonly model?: string
      readonly warnings: readonly string[]
    }

const patienceMs = 600_000

export async function joinTables(options: SiteOptions, parts: WorkerParts): Promise<void> {
  const { output, signal } = parts
  const { data, save, home } = options
  if (options['second-server'] !== undefined)
    throw usageError('--second-server does not work with tables; use --private')
  // A token works once, so what can fail here comes before it is used.
  const saveModel = await modelSaver(save, data)
  const table = shareOf(await openSiteTable(data, options), options.share)
  const name = options.name ?? (basename(data).replace(/\..*$/, '').slice(0, 40) || 'site')
  const note = (text: string) => tellNote(output, `${name}: ${text}`)
  let shownShare = 0
  const { model, report } = await asWorker({ ...options, name }, parts, async (joined) => {
    const outcome = await runTableWorker({
      agent: joined.agent,
      coordinator: joined.coordinator,
      logger: joined.logger,
      fellows: joined.fellows,
      table,
      name,
      signal,
      pause,
      patienceMs,
      clock: systemClock,
      random: systemRandom,
      isPrivate: options.private,
      epsilon: joined.epsilon,
      onNote: note,
      onReceipt: (work) => {
        joined.recorder?.hear(work)
        parts.say({ event: 'work', work })
      },
      onBusy: (isBusy) => joined.recorder?.setBusy(isBusy),
      onDoubt: (place) => tellNote(output, place, { isDoubt: true }),
      signer: { publicKey: publicKeyOf(joined.agent.id), sign: joined.agent.security.sign },
      store: home === undefined ? undefined : fileStore(home),
      onReading: (share) => {
        const tenths = Math.floor(10 * share)
        if (tenths !== shownShare && tenths < 10) note(`${10 * tenths} % of the table is read`)
        shownShare = tenths
      },
    })
    joined.recorder?.hear({ kind: 'training-ended' })
    return outcome
  })
  await saveModel(model)
  const own = [
    ...(report?.together ? qualityWarnings(report.together) : []),
    ...(report ? rowWarnings(report) : []),
  ]
  const warnings = [...own.map((warning) => `at this site, ${warning}`), ...biasWarnings(model)]
  const line: SiteLine = {
    event: 'ended',
    warnings,
    ...(report && { report }),
    ...(save && { model: save }),
  }
  output.record(line, () =>
    [
      `the training has ended${report ? `, with ${counted(report.rows, 'row')} from here` : ''}`,
      ...(report?.together ? [`together  ${qualitySentence(report.together, 'this site')}`] : []),
      ...(report?.alone ? [`alone     ${qualitySentence(report.alone, 'this site')}`] : []),
      ...(report?.together ? verdictLines(report.together) : []),
      ...warnings.map((warning) => `Warning: ${warning}`),
      ...(save ? [`wrote ${save}`] : []),
    ].join('\n'),
  )
}

function verdictLines(quality: Quality): string[] {
  return [
    ...qualitySentences(quality, 'this site').slice(1),
    ...(quality.classes ? alignColumns(classCells(quality)) : []),
  ]
}

function tellNote(output: Output, text: string, more: { readonly isDoubt?: true } = {}): void {
  if (output.isJson) output.record({ event: 'note', text, ...more } satisfies SiteLine, () => '')
  else output.note(printableReason(text))
}

/**
 * Every Nth row, beginning with row K. With `:pairs`, rows are dealt two at a time once each site has two. A column by
 * which the table is sorted then has repeats at each site, and is not taken for an id.
 */
export function shareOf(table: Table, share: string | undefined): Table {
  if (share === undefined) return table
  const [, first = 0, count = 0] =
    /^(\d{1,3})\/(\d{1,3})(?::pairs)?$/.exec(share)?.map(Number) ?? []
  if (first < 1 || first > count) throw usageError('--share is K/N, such as 1/3')
  const pairsFrom = share.endsWith(':pairs') ? 2 * count : Infinity
  const turnOf = (row: number) => (row < pairsFrom ? row : Math.floor(row / 2))
  return {
    ...table,
    async *batches(options) {
      let before = 0
      for await (const { rows, texts, lines, progress } of table.batches(options)) {
        const isOwn = (_: unknown, at: number) => turnOf(before + at) % count === first - 1
        yield {
          rows: rows.filter(isOwn),
          lines: lines.filter(isOwn),
          progress,
          ...(texts && { texts: texts.filter(isOwn) }),
        }
        before += rows.length
      }
    },
  }
}
