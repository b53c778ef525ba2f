// The table of docs/reference/configuration.md. The page says once how the name of a variable follows from that of its setting.

type Row = Readonly<Record<'path' | 'default' | 'allowed' | 'describes', string>>

export function settingsTableOf(rows: readonly Row[]): string {
  const lines = rows.map(
    (row) =>
      `| \`${row.path}\` | ${row.default} | ${shortened(row.allowed)} | ${row.describes} |\n`,
  )
  return `| setting | default | allowed | meaning |\n|---|---|---|---|\n${lines.join('')}`
}

/** `allowed` is worded for an error message, which has no heading of a column above it. */
function shortened(allowed: string): string {
  return allowed
    .replace(/^a whole number of (\w+) from (\d+ to \d+)$/, (_, unit, range) =>
      unit === 'port' ? range : `${range} ${unit}`,
    )
    .replace(/^a list in which each item is /, 'a list, each ')
}
