// Shows a request, whose texts another agent has written.

import { alignColumns, printable } from '@myelin/command'
import type { ShownRequest } from '../control.ts'

export function requestLines({ says }: ShownRequest): string[] {
  return alignColumns(says.map((pair) => pair.map((text) => printable(text)))).map(
    (line) => `  ${line}`,
  )
}
