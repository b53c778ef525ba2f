// myelin end: ends the agent's part in a feature for good.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { builtInFeatures } from '@myelin/agent/features'
import { hasReason } from '@myelin/base'
import { agentOptions, defineCommand, printable, usageError } from '@myelin/command'
import { openAgentControl } from '../agent/agent-control.ts'
import { loadAgentSettings } from '../agent/agent-home.ts'

export const end = defineCommand({
  name: 'end',
  summary: 'Leave a feature for good, and delete its data.',
  details: [
    'The agent leaves everything that it takes part in through this feature, tells the other members if it can reach them, and deletes the files of the feature. This cannot be undone. Its key, its trust and its mail stay.',
    'A feature refuses if ending would break a promise to others, and names the command that forces it. A feature that the settings turn on starts anew with the agent.',
  ],
  options: {
    yes: { kind: 'flag', describes: 'Confirm that the data is deleted.' },
    ...agentOptions,
  },
  operands: { feature: { describes: 'Name of the feature, as "myelin status" shows it.' } },
  examples: ['myelin end groups --yes'],
  run: async ({ operands: { feature: name }, options, environment, output, signal }) => {
    const known = builtInFeatures.find((one) => one.name === name)
    const names = builtInFeatures.flatMap((one) => (one.open === undefined ? [] : [one.name]))
    const unknown = `there is no feature "${printable(name)}"; name one of: ${names.join(', ')}`
    const settings = await loadAgentSettings({ options, environment, mustBeSure: true })
    const stores = known?.stores ?? []
    const paths = stores.flatMap(({ path, outlivesEnd }) => (outlivesEnd ? [] : [path]))
    if (known?.endWarning !== undefined && !output.isJson) output.note(known.endWarning)
    if (!options.yes) {
      if (known === undefined) throw usageError(unknown)
      const files = paths.length === 0 ? '' : ` and deletes ${paths.join(', ')} in ${settings.home}`
      throw usageError(`this ends "${name}" for good${files}; to confirm, add --yes`)
    }
    await using control = await openAgentControl(settings)
    // The agent of a program may have features that this command does not know.
    await control.call('feature-end', { name }, signal).catch((error: Error) => {
      throw hasReason(error, 'unknown_feature') ? usageError(unknown) : error
    })
    const kept = stores.flatMap(({ path, outlivesEnd }) =>
      outlivesEnd && existsSync(join(settings.home, path)) ? [path] : [],
    )
    const but = kept.length === 0 ? '' : `, except ${kept.join(' and ')}`
    output.result({ feature: name, home: settings.home, kept }, () => [
      `ended ${printable(name)}; none of its data is left in ${settings.home}${but}`,
    ])
    return 0
  },
})
