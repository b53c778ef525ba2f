// Findings as a table: the state, the subject, what was found, and the advice below it.

import { styleText } from 'node:util'
import { alignColumns, type Output, printableReason, wrapText } from '@myelin/command'
import type { Finding } from './finding.ts'

const colours = { ok: 'green', warning: 'yellow', fault: 'red' } as const

export function findingLines(findings: readonly Finding[], output: Output): string[] {
  const left = 'warning    '.length + Math.max(0, ...findings.map(({ about }) => about.length))
  const width = output.columns === undefined ? Number.POSITIVE_INFINITY : output.columns - left
  const rows = findings.flatMap(({ about, state, says, mend }) => {
    const texts = wrapText(printableReason(says), Math.max(20, width))
    // A command is not wrapped, so that it can be copied.
    if (mend !== undefined) texts.push(`→ ${printableReason(mend)}`)
    return texts.map((text, i) => (i === 0 ? [state, about, text] : ['', '', text]))
  })
  return alignColumns(rows).map((line) =>
    output.isColoured
      ? line.replace(/^(?:ok|warning|fault)\b/, (state) =>
          styleText(colours[state as Finding['state']], state, { validateStream: false }),
        )
      : line,
  )
}

export function verdictLine(findings: readonly Finding[]): string {
  const count = (state: Finding['state']) => findings.filter((one) => one.state === state).length
  const faults = count('fault') === 0 ? 'No faults' : `Faults: ${count('fault')}`
  return `${faults}; warnings: ${count('warning')}.`
}
