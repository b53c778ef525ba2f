// The report of a training on tables for a terminal.

import { alignColumns } from '@myelin/command'
import type { TableReport } from '../table-report.ts'
import {
  figureSentences,
  missingSentences,
  modelSentence,
  noteSentences,
  privacySentences,
  qualitySentence,
  siteCells,
} from './report-facts.ts'

/** Returns the report as lines for a terminal. Names from tables and peers have no control characters. */
export function reportLines(report: TableReport): string[] {
  const { quality, sites } = report
  const paragraphs = [
    [modelSentence(report), ...(quality ? [qualitySentence(quality)] : [])],
    sites.length === 0 ? [] : alignColumns(siteCells(report)),
    [...figureSentences(report), ...missingSentences(report), ...privacySentences(report)],
    noteSentences(report).map((note) => `Note: ${note}`),
  ]
  return paragraphs
    .filter((lines) => lines.length > 0)
    .flatMap((lines, at) => (at === 0 ? lines : ['', ...lines]))
}
