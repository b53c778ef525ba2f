// The differences between releases in docs/reference/stability.md, from the list that `npm run lab -- effects` verifies.

import { differences, type Release, releaseNames } from '../../lab/releases/differences.ts'

export function differenceTables(): string {
  const rowsOf = (...releases: readonly Release[]): readonly string[] =>
    differences
      .filter(({ from }) => from.join() === releases.join())
      .map(({ program, now, warning, error, remedy }) => {
        const notice = warning ? `\`${warning}\`` : error ? 'an error' : 'none'
        return `| ${program} | ${now} | ${notice} | ${remedy} |`
      })
  const tableOf = (title: string, rows: readonly string[]): string =>
    [
      `### ${title}`,
      '',
      '| Your program | Now | Warning | What to do |',
      '|---|---|---|---|',
      ...rows,
    ].join('\n')
  return [
    tableOf(`Programs of ${releaseNames.c2a899d3}`, rowsOf('c2a899d3')),
    tableOf(`Programs of ${releaseNames['4a23c4cd']}`, rowsOf('4a23c4cd')),
    tableOf('Programs of both builds', rowsOf('c2a899d3', '4a23c4cd')),
  ].join('\n\n')
}
