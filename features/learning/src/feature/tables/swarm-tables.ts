// `myelin swarm` for a table: deals its rows to sites on this machine.

import { utf8Encode } from '@myelin/base'
import { writeFileAtomic } from '@myelin/base/system'
import { type Output, usageError } from '@myelin/command'
import type { OnTurn } from '../../rounds/events.ts'
import { reportPage } from '../../tables/use/report-page.ts'
import { reportLines } from '../../tables/use/report-text.ts'
import type { TrainingHost } from '../host.ts'
import type { TrainingLine } from '../swarm/events.ts'
import type { TrainingOptionValues } from '../swarm/training-options.ts'
import { coordinateTables } from './coordinate-tables.ts'
import { modelSaver, requireWritable } from './model-saver.ts'
import { openSiteTable } from './site-table.ts'
import { readingWords, type TableTrainingValues, tablePlanOf } from './table-plan.ts'

/** Keeps what happens for the dashboard. */
interface TableRecorder {
  hear(line: TrainingLine): void
  readonly onTurn: OnTurn
  finish(epsilon: number | undefined): Promise<void>
}

export async function swarmOnTable(
  options: TrainingOptionValues & TableTrainingValues & { readonly report: string | undefined },
  parts: { readonly host: TrainingHost; readonly output: Output; readonly signal: AbortSignal },
  record?: (terms: { readonly rounds: number; readonly wanted: number }) => Promise<TableRecorder>,
): Promise<void> {
  const { host, output } = parts
  const { data, save, report: page } = options
  const plan = tablePlanOf(options)
  if (data === undefined) throw usageError('name the table with --data FILE')
  const saveModel = await modelSaver(save, data)
  if (page !== undefined) await requireWritable(page, data)
  await openSiteTable(data, options)
  const own = Array.from({ length: plan.sites }, (_, at) => [
    ...[`--data=${data}`, `--name=site-${at + 1}`, `--share=${at + 1}/${plan.sites}:pairs`],
    ...readingWords(options),
  ])
  const note = (text: string) => void (output.isJson || output.note(text))
  const recorder = await record?.({ rounds: plan.rounds, wanted: plan.sites })
  const { model, report } = await coordinateTables(
    { plan, own, home: undefined, listen: [], tokens: 0 },
    {
      ...parts,
      host: { ...host, createAgent: (given) => host.createAgent(given, { isLocal: true }) },
      note,
      onTurn: recorder?.onTurn,
      say: (line) => {
        recorder?.hear(line)
        if (line.event === 'swarm' && line.swarm.kind === 'round-started')
          note(`round ${line.swarm.round} of ${plan.rounds}`)
      },
    },
  )
  await recorder?.finish(report.privacy?.epsilon)
  await saveModel(model)
  if (page !== undefined) await writeFileAtomic(page, utf8Encode(reportPage(report)), 0o644)
  const written = [save, page].flatMap((path) => (path === undefined ? [] : [`wrote ${path}`]))
  const document = { ...report, agents: plan.sites, ...(save !== undefined && { network: save }) }
  output.result(document, () => [...reportLines(report), ...written])
}
