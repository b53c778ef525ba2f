// myelin config show: shows the effective configuration and the source of each value.

import { agentOptions, alignColumns, defineCommand } from '@myelin/command'
import type { Origin } from '@myelin/node'
import { namedHome } from '../../agent/agent-home.ts'
import { loadEffectiveConfiguration } from '../../configuration/configuration.ts'

export const configShow = defineCommand({
  name: 'config show',
  summary: 'Show the effective configuration and the source of each value.',
  details: [
    'Later sources override earlier ones: defaults, the requirements that the home remembers, files, environment variables (MYELIN_LOG__LEVEL sets log.level), --set.',
  ],
  options: {
    ...agentOptions,
    reference: {
      kind: 'flag',
      describes: 'Instead, show what each setting means and which values it allows.',
    },
  },
  examples: ['myelin config show', 'myelin config show --config agent.yaml --set log.level=debug'],
  run: async ({ options, environment, output }) => {
    const { describeOrigin, formatSettingValue, settingRows } = await import('@myelin/node')
    if (options.reference) {
      output.result(settingRows(), () =>
        settingRows().flatMap((row) => [
          `${row.path} (${row.environment})`,
          `  ${row.describes}`,
          `  ${row.allowed}; default: ${row.default}`,
        ]),
      )
      return 0
    }
    const { describeSource, HomeRequirements, recordPath, settingAt } = await import(
      '@myelin/agent/requirements'
    )
    const home = await namedHome({ options, environment })
    const request = {
      options,
      environment,
      flags: { home: options.home },
      home,
      isStart: true,
      isShown: true,
    }
    const { value, origins } = await loadEffectiveConfiguration(request)
    const required =
      home === undefined ? undefined : (await HomeRequirements.read(home)).inheritedBy(new Map())
    const sourceOf = (path: string, origin?: Origin): string => {
      const one = required?.get(path)
      if (origin !== undefined && origin.name !== recordPath(home ?? ''))
        return describeOrigin(origin)
      return one === undefined ? 'the home' : `the home, from ${describeSource(one.source)}`
    }
    const rows = [...origins].map(([path, origin]) => ({
      path,
      value: settingAt(value, path),
      origin: sourceOf(path, origin),
    }))
    for (const path of required?.keys() ?? [])
      if (!origins.has(path)) rows.push({ path, value: 'given in code', origin: sourceOf(path) })
    output.result({ configuration: value, origins: Object.fromEntries(origins) }, () => {
      const cells = rows.map((row) => [row.path, formatSettingValue(row.value), row.origin])
      if (!output.isTerminal) return alignColumns(cells)
      const table = [['SETTING', 'VALUE', 'FROM'], ...cells]
      return output.table(table, { wrap: 'VALUE', whole: 'SETTING' })
    })
    return 0
  },
})
