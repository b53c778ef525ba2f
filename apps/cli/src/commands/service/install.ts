// myelin service install: lets systemd or launchd run the agent, or a worker.

import { existsSync, realpathSync, statSync } from 'node:fs'
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { dirname, isAbsolute, join } from 'node:path'
import { ownVersion, redactAddresses, shellWord } from '@myelin/base'
import {
  agentOptions,
  CliError,
  cacheFolderOf,
  defineCommand,
  lastingProgram,
  linkedPath,
  type Output,
} from '@myelin/command'
import {
  type AgentSettings,
  backgroundLogName,
  homeOption,
  loadAgentSettings,
  startWords,
} from '../../agent/agent-home.ts'
import { filesToRead } from '../../configuration/configuration.ts'
import { askAgent } from '../../doctor/agent-report.ts'
import { cryptoEnvironment } from '../../running/service-crypto.ts'
import { launchdAgent, type ServicePlan, systemdUnit } from '../../running/service-files.ts'
import {
  isLoaded,
  managerOptions,
  type Service,
  serviceOf,
  tell,
} from '../../running/service-manager.ts'
import { proxyEnvironment, writeProxyFile } from '../../running/service-proxy.ts'
import { withWorker, workerOptions } from './worker-plan.ts'

type Environment = Readonly<Record<string, string | undefined>>

/** Time to close the stores after `shutdown.drainMs`. */
const closingSeconds = 20

export const serviceInstall = defineCommand({
  name: 'service install',
  summary: 'Run the agent, or a worker, as a service of systemd or launchd.',
  details: [
    'The service runs "myelin up" with this Node.js, this copy of Myelin and the configuration files of this call or of the home, in their folder. It is restarted if it fails, and logs to log.file or to agent.log in the home. It names Node.js and Myelin by links that outlast an upgrade, as those of Homebrew and fnm do. Without such a link, install it again when either moves.',
    'With --work, it runs "myelin work" with the PATH of this call. Each queue gets a service of its own. If the agent is to have a service too, install that first.',
    'It gets HTTPS_PROXY, ALL_PROXY and NO_PROXY. With systemd, those with a login go into a file that only you can read. With launchd, use the settings proxy for a login.',
    'It gets OPENSSL_CONF, OPENSSL_MODULES, and the words of NODE_OPTIONS for FIPS mode and the secure heap.',
    'No passphrase and no MYELIN_ variable is copied into it. With systemd, put those into the file that the unit names as EnvironmentFile.',
  ],
  options: {
    print: { kind: 'flag', describes: 'Only print the unit or property list.' },
    mesh: {
      kind: 'flag',
      describes: 'Run it with --mesh, as an agent does that last ran so or is in your data folder.',
    },
    ...managerOptions,
    ...workerOptions,
    home: agentOptions.home,
    config: agentOptions.config,
  },
  operands: {
    command: {
      describes: 'With --work: the program and its arguments, after "--".',
      optional: true,
      repeats: true,
    },
  },
  examples: [
    'myelin service install',
    'myelin service install --system --print',
    'myelin service install --work shout -- tr a-z A-Z',
  ],
  run: async ({ operands: { command }, options, environment, output }) => {
    const request = { options: { ...options, set: [] }, environment }
    const settings = await loadAgentSettings({ ...request, mustBeSure: true, isStart: true })
    const service = serviceOf(settings.home, options, environment)
    const { presence, status } = await askAgent(settings)
    const agent = await planOf(withoutSecrets(settings, output), service, {
      ...options,
      environment,
      runningName: status?.name,
    })
    const agentService = serviceOf(settings.home, { ...options, work: undefined }, environment)
    const plan = await withWorker(agent, { options, command, environment, agentService })
    const text = service.manager === 'systemd' ? systemdUnit(plan) : launchdAgent(plan)
    const { name, file, secretsFile } = service
    if (options.print) {
      output.result({ name, file, text }, () => [text.trimEnd()])
      return 0
    }
    const hasPassphrase = settings.passphrase !== undefined && plan.worker?.after === undefined
    if (hasPassphrase && service.manager === 'launchd') {
      const problem =
        'launchd could get the passphrase only from its property list, which is no place for it'
      throw new CliError('CLI_SERVICE', `${problem}; start this agent with "myelin up"`)
    }
    // The service does not get the variables of this call, so the home keeps what they require.
    const { HomeRequirements, statedIn } = await import('@myelin/node/requirements')
    const requirements = await HomeRequirements.read(settings.home)
    await requirements.remember(statedIn(settings.home, settings.configuration))
    await enable(service, text, environment)
    const { secret } = proxyEnvironment(environment)
    if (service.proxyFile !== undefined) await writeProxyFile(service.proxyFile, secret)
    else if (Object.keys(secret).length > 0)
      output.note(
        'the service does not get the proxy, because of its login; set proxy.url, proxy.user and proxy.passwordFile',
      )
    const first = [
      ...(hasPassphrase && !existsSync(secretsFile)
        ? [`write MYELIN_PASSPHRASE=… to ${secretsFile}, with mode 600`]
        : []),
      ...(presence === 'stopped' || plan.worker
        ? []
        : [`stop the running agent: myelin down${homeOption(settings)}`]),
    ]
    const mend = `${file} is installed; correct the fault and run this again, or remove it with: myelin service uninstall`
    // launchd keeps the earlier file of a service that it has loaded.
    const mustUnload = service.manager === 'launchd' && (await isLoaded(service, environment))
    const steps = [...(mustUnload ? [service.disable] : []), service.start]
    if (first.length === 0) for (const words of steps) await tell(words, environment, mend)
    const left = Object.keys(environment).filter(
      (one) => one.startsWith('MYELIN_') && !/^MYELIN_(?:HOME|CONFIG|PASSPHRASE|DEBUG)$/.test(one),
    )
    if (left.length > 0) output.note(`the service does not get these variables: ${left.join(', ')}`)
    output.result({ name, file, isStarted: first.length === 0 }, function* () {
      yield `installed ${file}`
      if (first.length === 0)
        yield `${service.manager} is starting the ${plan.worker ? 'worker' : 'agent'}; check it with: myelin status${homeOption(settings)}`
      else
        yield* [
          'To start it:',
          ...[...first, ...steps.map((words) => words.map(shellWord).join(' '))].map(
            (step) => `  ${step}`,
          ),
        ]
      if (service.manager === 'systemd' && !options.system)
        yield 'To keep it running while you are logged out: loginctl enable-linger'
      if (service.manager === 'launchd')
        yield 'If it logs "No route to host", allow node in System Settings > Privacy & Security > Local Network.'
    })
    return 0
  },
})

/** Other users can read a service file, and the address of a hidden peer holds a key. */
function withoutSecrets(settings: AgentSettings, output: Output): AgentSettings {
  if (settings.meshStart === undefined) return settings
  const { open = [], secret = [] } = Object.groupBy(
    Object.entries(settings.meshStart),
    ([, value]) => (redactAddresses(String(value)) === String(value) ? 'open' : 'secret'),
  )
  for (const [path] of secret)
    output.note(`the service does not get ${path}, which holds a key; set it in a file of --config`)
  return { ...settings, meshStart: Object.fromEntries(open) }
}

interface Wishes {
  readonly system: boolean
  readonly mesh: boolean
  readonly config: readonly string[]
  readonly environment: Environment
  readonly runningName: string | undefined
}

async function planOf(
  settings: AgentSettings,
  service: Service,
  wishes: Wishes,
): Promise<ServicePlan> {
  const { userAgents } = await import('@myelin/node')
  const { log, shutdown } = settings.configuration
  const { environment } = wishes
  const home = realpathSync(settings.home)
  const own = lastingProgram(environment)
  if (own.words.some((word) => cacheFolderOf(word) !== undefined)) {
    const problem = 'this copy of Myelin lies in the cache of npx, which may be emptied at any time'
    const hint = `install it first, from its tarball: npm install --global ./myelin-${ownVersion()}.tgz`
    throw new CliError('CLI_SERVICE', `${problem}; ${hint}`)
  }
  const ofMachine = userAgents().find(({ path }) => realpathSync(path) === home)
  // An agent of the data folder does not depend on the folder of this call.
  const isIndependent = ofMachine && filesToRead(wishes.config, environment, true).length === 0
  const folder = isIndependent ? home : (settings.files.at(-1)?.folder ?? process.cwd())
  // With files of several folders, the home finds its own.
  const isNamed = !isIndependent && settings.files.every((file) => file.folder === folder)
  const files = isNamed ? settings.files : []
  const agentName = ofMachine && (ofMachine.name ?? wishes.runningName)
  const outputFile = join(home, backgroundLogName)
  // The home holds the keys, so it stays where it is when a deploy moves a link.
  const linked = (path: string) => (isAbsolute(path) ? linkedPath(path, environment) : path)
  const words = [
    ...[own.program, ...own.words].map(linked),
    ...['up', '--home', home],
    ...(settings.meshStart ? startWords(settings) : wishes.mesh ? ['--mesh'] : []),
    ...(agentName === undefined ? [] : ['--name', agentName]),
    ...files.flatMap(({ name }) => ['--config', linked(name)]),
    ...(log.file === undefined ? ['--set', `log.file=${outputFile}`] : []),
  ]
  const { XDG_DATA_HOME } = environment
  const { open, secret } = proxyEnvironment(environment)
  return {
    name: service.name,
    secretsFile: service.secretsFile,
    home,
    words,
    folder: isIndependent ? folder : linked(folder),
    outputFile,
    environment: {
      ...(XDG_DATA_HOME && { XDG_DATA_HOME }),
      ...open,
      ...cryptoEnvironment(environment),
    },
    proxyFile: Object.keys(secret).length > 0 ? service.proxyFile : undefined,
    stopSeconds: Math.ceil(shutdown.drainMs / 1000) + closingSeconds,
    uid: wishes.system ? statSync(home).uid : undefined,
  }
}

/** If the manager refuses, the file is as it was before. */
async function enable(service: Service, text: string, environment: Environment): Promise<void> {
  const { file } = service
  const before = await readFile(file).catch(() => undefined)
  try {
    await mkdir(dirname(file), { recursive: true })
    await writeFile(file, text, { mode: 0o644 })
  } catch (cause) {
    const mend = 'a system unit needs root; to see the file, add --print'
    const message = `cannot write ${file} (${(cause as NodeJS.ErrnoException).code}); ${mend}`
    throw new CliError('CLI_SERVICE', message, { cause })
  }
  try {
    for (const words of [...service.reload, ...service.enable])
      await tell(words, environment, 'nothing was installed; to see the file, add --print')
  } catch (error) {
    await (before === undefined ? rm(file) : writeFile(file, before))
    throw error
  }
}
