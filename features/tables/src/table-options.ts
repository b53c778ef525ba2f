// What settles the form of a table file, for functions and for commands. Commands load this file
// before they run, so it imports no reader.

import type { OptionSpecs, OptionValues } from '@myelin/command'
import { demand } from './errors.ts'
import { type DateOrder, dateOrders } from './reading-rules.ts'

/** Options of `openTable`. Each replaces what would be recognised from the file. */
export interface TableOptions {
  /** The decimal mark. The other one separates thousands. */
  readonly decimal?: '.' | ',' | undefined
  /** The character between the cells. */
  readonly delimiter?: string | undefined
  /** A label of the Encoding Standard, such as `windows-1251`. A byte order mark overrules it. */
  readonly encoding?: string | undefined
  /** The line with the names of the columns, from 1. */
  readonly headerLine?: number | undefined
  /** The texts that stand for an empty cell, instead of NA, NaN, null and the like. */
  readonly missing?: readonly string[] | undefined
  /** For a file without a header: the names of its columns, or an empty list for `column1`, `column2` and so on. */
  readonly header?: readonly string[] | undefined
  /** The name of a sheet of a workbook. */
  readonly sheet?: string | undefined
  /** How to read a date such as 01/02/2024. */
  readonly dateOrder?: DateOrder | undefined
}

/** The options of every command that reads a table. */
export const tableOptions = {
  decimal: {
    kind: 'text',
    value: 'MARK',
    describes: 'the decimal mark of the table, point or comma (default: recognised)',
  },
  delimiter: {
    kind: 'text',
    value: 'CHARACTER',
    describes: 'the character between its cells, or tab (default: recognised)',
  },
  encoding: {
    kind: 'text',
    value: 'NAME',
    describes:
      'its encoding, such as windows-1252 (default: UTF-8, or UTF-16 with a byte order mark)',
  },
  'header-line': {
    kind: 'text',
    value: 'N',
    describes: 'the line with the names of its columns (default: recognised)',
  },
  missing: {
    kind: 'text',
    value: 'TEXT',
    repeats: true,
    describes: 'a text that stands for an empty cell (default: NA, NaN, null and the like)',
  },
  header: {
    kind: 'text',
    value: 'NAMES',
    describes:
      'for a file without a header: the names of its columns, with commas between them, or none',
  },
  sheet: {
    kind: 'text',
    value: 'NAME',
    describes: 'the sheet of a workbook (default: the only one with a table)',
  },
  'date-order': {
    kind: 'text',
    value: 'ORDER',
    values: dateOrders,
    describes: 'day-first or month-first, for dates such as 01/02/2024 (default: recognised)',
  },
} as const satisfies OptionSpecs

/** The values of `tableOptions` as a command gets them. */
export type TableOptionValues = Partial<OptionValues<typeof tableOptions>>

/** Turns the options of a command into those of `openTable`. Throws `LEARNING_OPTION_INVALID`. */
export function readTableOptions(values: TableOptionValues): TableOptions {
  const { decimal, delimiter, encoding, missing, 'header-line': line } = values
  const mark = decimal === 'point' ? '.' : decimal === 'comma' ? ',' : decimal
  return checkTableOptions({
    decimal: mark as TableOptions['decimal'],
    delimiter: delimiter === 'tab' || delimiter === '\\t' ? '\t' : delimiter,
    encoding,
    headerLine: line === undefined ? undefined : Number(line),
    missing: missing?.length ? missing : undefined,
    header: values.header === 'none' ? [] : values.header?.split(','),
    sheet: values.sheet,
    dateOrder: values['date-order'] as DateOrder | undefined,
  })
}

export function checkTableOptions(options: TableOptions): TableOptions {
  const { decimal = '.', delimiter = ',', encoding = 'utf-8', headerLine = 1 } = options
  const code = 'LEARNING_OPTION_INVALID'
  demand(decimal === '.' || decimal === ',', code, '--decimal is point (.) or comma (,)')
  demand(/^[^"\r\n\ufeff]$/.test(delimiter), code, '--delimiter is tab or one character, no quote')
  demand(isEncoding(encoding), code, '--encoding is a name such as utf-8, windows-1251 or gbk')
  demand(Number.isInteger(headerLine) && headerLine > 0, code, '--header-line is a number from 1')
  const { header = [], dateOrder = 'day-first' } = options
  const areNames = header.every((name) => typeof name === 'string' && name.trim() !== '')
  demand(areNames, code, '--header is none, or names with commas between them')
  demand(dateOrders.includes(dateOrder), code, '--date-order is day-first or month-first')
  return options
}

function isEncoding(label: string): boolean {
  try {
    return new TextDecoder(label).encoding !== ''
  } catch {
    return false
  }
}
