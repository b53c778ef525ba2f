// The report of a training on tables as one HTML page. It loads nothing and has no scripts, and follows the reader's
// light or dark setting. Every text passes through `escapeMarkup`.

import { escapeMarkup, printable } from '@myelin/command'
import type { TableReport } from '../table-report.ts'
import { columnCells } from './report-columns.ts'
import {
  comparedMetrics,
  figureSentences,
  missingSentences,
  modelSentence,
  noteSentences,
  privacySentences,
  siteCells,
} from './report-facts.ts'
import { confusionPlot, plotStyle, roundsPlot, sitesPlot } from './report-plots.ts'
import {
  classCells,
  decisionSentences,
  measuredIn,
  qualitySentences,
  warningsOf,
} from './report-verdict.ts'

const style = `${plotStyle}
body { font: 16px/1.5 system-ui, sans-serif; color: var(--ink); background: var(--paper); max-width: 720px; margin: 2em auto; padding: 0 1em }
h1, p { overflow-wrap: anywhere }
table { display: block; overflow-x: auto; border-collapse: collapse; margin: 1em 0 }
th, td { text-align: left; padding: 0.3em 1.2em 0.3em 0; border-bottom: 1px solid var(--line) }
`

/** Returns the report as an HTML page with plots, which needs no other file. */
export function reportPage(report: TableReport): string {
  const { schema, sites } = report
  const title = escapeMarkup(`Training report: ${printable(schema.target.name)}`)
  const [metric = ''] = comparedMetrics(report)
  const confusion = confusionPlot(report)
  const sections: Record<string, readonly (string | undefined)[]> = {
    Warnings: warningsOf(report).map((warning) => paragraph(`Warning: ${warning}`)),
    Quality: measuredIn(report).flatMap(({ quality, owner }) => [
      ...qualitySentences(quality, owner).map(paragraph),
      quality.classes && table(classCells(quality)),
    ]),
    Sites: [
      sitesPlot(report, metric),
      sites.length === 0 ? undefined : table(siteCells(report)),
      ...figureSentences(report).map(paragraph),
    ],
    Rounds: [roundsPlot(report, metric), ...missingSentences(report).map(paragraph)],
    'Confusion matrix': [
      confusion && paragraph('Each row is a true class, and each column a prediction.'),
      confusion,
    ],
    Privacy: privacySentences(report).map(paragraph),
    Columns: [table(columnCells(report))],
    Notes: noteSentences(report).map(paragraph),
  }
  const body = Object.entries(sections).flatMap(([heading, all]) => {
    const parts = all.filter((part) => part !== undefined)
    return parts.length === 0 ? [] : [`<h2>${heading}</h2>`, ...parts]
  })
  const summary = [modelSentence(report), ...decisionSentences(report)]
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${title}</title>
<style>${style}</style>
</head>
<body>
<h1>${title}</h1>
${[...summary.map(paragraph), ...body].join('\n')}
</body>
</html>
`
}

function paragraph(text: string): string {
  return `<p>${escapeMarkup(text)}</p>`
}

/** The first row has the titles. */
function table(rows: readonly (readonly string[])[]): string {
  const lines = rows.map((cells, at) => {
    const tag = at === 0 ? 'th' : 'td'
    return `<tr>${cells.map((cell) => `<${tag}>${escapeMarkup(cell)}</${tag}>`).join('')}</tr>`
  })
  return `<table>\n${lines.join('\n')}\n</table>`
}
