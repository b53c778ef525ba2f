// The settings as text for people: the reference table and the lines of `--reference`. They are
// derived from the declaration, so they cannot be out of date.

import { environmentName, expectation } from '@myelin/config'
import { declaredSettings } from './declared-settings.ts'

export interface SettingRow {
  readonly path: string
  readonly environment: string
  readonly default: string
  readonly allowed: string
  readonly describes: string
}

/** Returns one row per setting, in the order of the declaration. */
export function settingRows(): SettingRow[] {
  return [...declaredSettings().leaves].map(([path, setting]) => ({
    path,
    environment: environmentName(path),
    default: formatSettingValue(setting.default),
    allowed: expectation(setting),
    describes: setting.describes,
  }))
}

/** Returns the reference as a Markdown table. */
export function settingsTable(): string {
  const head = '| setting | variable | default | allowed | meaning |\n|---|---|---|---|---|'
  const rows = settingRows().map(
    (row) =>
      `| \`${row.path}\` | \`${row.environment}\` | ${row.default} | ${row.allowed} | ${row.describes} |`,
  )
  return `${[head, ...rows].join('\n')}\n`
}

/** Formats a value for the reference and `config show`. */
export function formatSettingValue(value: unknown): string {
  if (value === undefined) return 'not set'
  return Array.isArray(value) ? `[${value.join(', ')}]` : String(value)
}
