// The report of a training on tables for a terminal.

import { alignColumns } from '@myelin/command'
import type { TableReport } from '../table-report.ts'
import { columnCells } from './report-columns.ts'
import {
  figureSentences,
  missingSentences,
  modelSentence,
  noteSentences,
  privacySentences,
  siteCells,
} from './report-facts.ts'
import {
  classCells,
  decisionSentences,
  measuredIn,
  qualitySentences,
  warningsOf,
} from './report-verdict.ts'

/** Returns the report as lines for a terminal. Names from tables and peers have no control characters. */
export function reportLines(report: TableReport): string[] {
  const { sites } = report
  const measured = measuredIn(report)
  const paragraphs = [
    [
      modelSentence(report),
      ...decisionSentences(report),
      ...measured.flatMap(({ quality, owner }) => qualitySentences(quality, owner)),
    ],
    alignColumns(columnCells(report)),
    ...measured.map(({ quality, owner }) =>
      quality.classes
        ? [...(measured.length > 1 ? [`At ${owner}:`] : []), ...alignColumns(classCells(quality))]
        : [],
    ),
    sites.length === 0 ? [] : alignColumns(siteCells(report)),
    [...figureSentences(report), ...missingSentences(report), ...privacySentences(report)],
    noteSentences(report).map((note) => `Note: ${note}`),
    warningsOf(report).map((warning) => `Warning: ${warning}`),
  ]
  return paragraphs
    .filter((lines) => lines.length > 0)
    .flatMap((lines, at) => (at === 0 ? lines : ['', ...lines]))
}
