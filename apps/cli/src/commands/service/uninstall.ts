// myelin service uninstall: stops the service of an agent and removes it.

import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { agentOptions, defineCommand } from '@myelin/command'
import { loadAgentSettings } from '../../agent/agent-home.ts'
import { isLoaded, managerOptions, serviceOf, tell } from '../../running/service-manager.ts'

export const serviceUninstall = defineCommand({
  name: 'service uninstall',
  summary: 'Stop the service of the agent and remove it.',
  details: ['The home stays as it is. With --home, this also works after the home was deleted.'],
  options: { ...managerOptions, ...agentOptions },
  examples: [
    'myelin service uninstall',
    'myelin service uninstall --system --home /var/lib/myelin',
  ],
  run: async ({ options, environment, output }) => {
    const request = { options, environment, mustBeSure: true } as const
    const home = options.home ?? (await loadAgentSettings(request)).home
    const service = serviceOf(home, options, environment)
    const { name, file, secretsFile, manager } = service
    if (!existsSync(file)) {
      const other =
        manager === 'systemd'
          ? serviceOf(home, { ...options, manager, system: !options.system }, environment)
          : service
      const hint = existsSync(other.file)
        ? `, but ${other.file}; ${options.system ? 'leave out' : 'add'} --system`
        : ''
      output.result({ name, file, wasInstalled: false }, () => [
        `there is no service ${file}${hint}`,
      ])
      // A mistyped queue would leave its worker running.
      return hint === '' && options.work === undefined ? 0 : 1
    }
    if (await isLoaded(service, environment))
      await tell(service.disable, environment, `${file} is still installed`)
    await rm(file)
    if (service.proxyFile !== undefined) await rm(service.proxyFile, { force: true })
    for (const words of service.reload) await tell(words, environment, `${file} is removed`)
    output.result({ name, file, wasInstalled: true }, () => [
      `removed ${file}`,
      ...(existsSync(secretsFile)
        ? [`${secretsFile} is yours and stays; it may hold a passphrase`]
        : []),
    ])
    return 0
  },
})
