// myelin service uninstall: stops the service of an agent and removes it.

import { existsSync } from 'node:fs'
import { agentOptions, defineCommand } from '@myelin/command'
import { controlOf, tell } from '../../running/service-control.ts'
import { managerOptions, serviceOf } from '../../running/service-manager.ts'
import { storageOf } from '../../running/service-storage.ts'
import { serviceSettings } from './agent-plan.ts'
import { namesOf, otherWorkers, withWorkersStopped } from './agent-users.ts'

const answerMs = 5000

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
    const home = options.home ?? (await serviceSettings({ options, environment })).home
    const service = serviceOf(home, options, environment)
    const { name, file, secretsFile, manager } = service
    if (!existsSync(file)) {
      const other = serviceOf(
        home,
        { ...options, manager, system: !options.system, sudo: false },
        environment,
      )
      const hint = existsSync(other.file)
        ? `, but ${other.file}; ${options.system ? 'leave out' : 'add'} --system`
        : ''
      output.result({ name, file, wasInstalled: false }, () => [
        `there is no service ${file}${hint}`,
      ])
      // A mistyped queue would leave its worker running.
      return hint === '' && options.work === undefined ? 0 : 1
    }
    const control = await controlOf(service, environment)
    const { disable, reload } = control
    const agent = serviceOf(home, { ...options, work: undefined }, environment)
    const pid = await agentPid(home)
    const workers = await otherWorkers({ agent, except: service }, pid, environment)
    const stopsAgent =
      workers.length > 0 && pid !== undefined && (await control.process())?.pid === pid
    const stranded = options.work === undefined ? workers.filter((one) => one.waitsForAgent) : []
    await withWorkersStopped(stopsAgent ? workers : [], environment, async () => {
      for (const words of disable) await tell(words, environment, `${file} is still installed`)
      for (const one of [file, service.variablesFile])
        await storageOf(service, environment).remove(one)
      for (const words of reload) await tell(words, environment, `${file} is removed`)
    })
    if (stranded.length > 0)
      output.note(
        `these workers wait for an agent that no service starts; install them again, or uninstall them: ${namesOf(stranded)}`,
      )
    output.result({ name, file, wasInstalled: true }, () => [
      `removed ${file}`,
      ...(existsSync(secretsFile)
        ? [`${secretsFile} is yours and stays; it may hold a passphrase`]
        : []),
    ])
    return 0
  },
})

/** The home may have been deleted, so no settings are read. */
async function agentPid(home: string): Promise<number | undefined> {
  const { connectControl } = await import('@myelin/daemon/control')
  try {
    await using control = await connectControl(home)
    return (await control.call('status', {}, { signal: AbortSignal.timeout(answerMs) })).pid
  } catch {
    return undefined
  }
}
