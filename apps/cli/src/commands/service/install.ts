// myelin service install: lets systemd or launchd run the agent, or a worker.

import { existsSync } from 'node:fs'
import { agentOptions, CliError, defineCommand, printable } from '@myelin/command'
import { homeOption } from '../../agent/agent-home.ts'
import { askAgent } from '../../doctor/agent-report.ts'
import { controlOf, type ServiceControl, tell } from '../../running/service-control.ts'
import { launchdAgent, type ServicePlan, systemdUnit } from '../../running/service-files.ts'
import { managerOptions, type Service, serviceOf } from '../../running/service-manager.ts'
import { storageOf } from '../../running/service-storage.ts'
import { serviceSurroundings } from '../../running/service-surroundings.ts'
import { serviceVariables, writeVariables } from '../../running/service-variables.ts'
import { planOf, serviceSettings, withoutSecrets } from './agent-plan.ts'
import { startInstalled } from './start.ts'
import { withWorker, workerOptions } from './worker-plan.ts'

type Environment = Readonly<Record<string, string | undefined>>

export const serviceInstall = defineCommand({
  name: 'service install',
  summary: 'Run the agent, or a worker, as a service of systemd or launchd.',
  details: [
    'The service runs "myelin up" with this Node.js, this copy of Myelin and the configuration files of this call or of the home, in their folder. It is restarted if it fails, and logs to log.file or to agent.log in the home. It names Node.js and Myelin by links that outlast an upgrade, as those of Homebrew and fnm do. Without such a link, install it again when either moves.',
    'With --work, it runs "myelin work". Each queue gets a service of its own. If the agent is to have a service too, install that first. Installing again restarts the service.',
    'It gets the umask, priority, PATH, language, time zone, proxy and trusted authorities of this call, and its settings of OpenSSL, FIPS mode and the secure heap. The command names what it does not get. A proxy with a login and the values of --env go into a file that other users cannot read.',
    'No passphrase and no MYELIN_ variable is copied into it. With systemd, put those into the file that the unit names as EnvironmentFile.',
  ],
  options: {
    print: { kind: 'flag', describes: 'Only print the unit or property list.' },
    mesh: {
      kind: 'flag',
      describes: 'Run it with --mesh, as an agent does that last ran so or is in your data folder.',
    },
    env: {
      kind: 'text',
      value: 'NAME[=VALUE]',
      repeats: true,
      describes: 'Also give it this variable; without a value, that of this call.',
    },
    confined: {
      kind: 'flag',
      describes:
        'Run it with the umask 077 and, under systemd, without sudo and other new privileges.',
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
    'myelin service install --system --sudo',
    'myelin service install --work shout -- tr a-z A-Z',
  ],
  run: async ({ operands: { command }, options, environment, output }) => {
    const request = { options: { ...options, set: [] }, environment }
    const settings = await serviceSettings({ ...request, isStart: true })
    const service = serviceOf(settings.home, options, environment)
    const { status } = await askAgent(settings)
    const control = await controlOf(service, environment)
    const isWorker = options.work !== undefined
    const variables = serviceVariables(environment, { added: options.env, isWorker })
    const { carried, lost } = serviceSurroundings(service, options.confined)
    const agent = await planOf(withoutSecrets(settings, output), service, {
      ...options,
      environment,
      runningName: status?.name,
      variables,
      surroundings: carried,
      isBackground: control.isBackground,
    })
    const agentService = serviceOf(settings.home, { ...options, work: undefined }, environment)
    const plan = await withWorker(agent, { options, command, environment, agentService })
    const text = service.manager === 'systemd' ? systemdUnit(plan) : launchdAgent(plan)
    const { name, file } = service
    for (const loss of lossesOf(variables.lost, lost, environment)) output.note(loss)
    if (options.print) {
      if (plan.variablesFile !== undefined)
        output.note(`it needs ${plan.variablesFile}, which is written only without --print`)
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
    const { HomeRequirements, statedIn } = await import('@myelin/agent/requirements')
    const requirements = await HomeRequirements.read(settings.home)
    await requirements.remember(statedIn(settings.home, settings.configuration))
    const earlier = await control.process()
    const before = await enable(service, control, text, environment)
    // systemd reads the file as root, and the shell of launchd as the user of the service.
    const owner = service.manager === 'launchd' ? plan.uid : undefined
    const dropped = await writeVariables(
      storageOf(service, environment),
      { file: service.variablesFile, owner },
      variables.secret,
    )
    const gone = dropped.filter((one) => !(one in variables.open))
    if (gone.length > 0) output.note(`only the earlier installation had ${gone.join(', ')}`)
    if (before !== undefined && isConfined(before) && !isConfined(text))
      output.note(
        'the earlier service had the umask 077, and this one has the umask and privileges of this command; to keep it confined, add --confined',
      )
    const otherKind = { ...options, system: !options.system, sudo: false }
    const twin = serviceOf(settings.home, otherKind, environment)
    const start = { service, agentService, twin, control, earlier, needsPassphrase: hasPassphrase }
    const left = await startInstalled({ ...start, settings, environment, output })
    output.result({ name, file, isStarted: left.length === 0 }, function* () {
      yield `installed ${file}`
      if (left.length > 0) yield* ['To start it:', ...left.map((step) => `  ${step}`)]
      else
        yield `${service.manager} is starting the ${plan.worker ? 'worker' : 'agent'}; check it with: myelin status${homeOption(settings)}`
      yield* adviceFor(service, plan)
    })
    return 0
  },
})

function* lossesOf(
  variables: readonly string[],
  surroundings: readonly string[],
  environment: Environment,
): Generator<string> {
  const names = variables.map((name) => printable(name))
  const hint = names.every((name) => name.startsWith('MYELIN_'))
    ? ''
    : '; pass what it needs with --env NAME'
  if (names.length > 0) yield `the service does not get these variables: ${names.join(', ')}${hint}`
  if (surroundings.length > 0)
    yield `the service does not get these surroundings of this command: ${surroundings.join(', ')}`
  if (environment.SUDO_USER !== undefined && process.getuid?.() === 0)
    yield 'sudo may have removed variables of your shell, such as a proxy; pass them with its option --preserve-env'
}

function* adviceFor({ manager, isSystem }: Service, plan: ServicePlan): Generator<string> {
  const lingers = () => existsSync(`/var/lib/systemd/linger/${process.env.USER}`)
  if (manager === 'systemd' && !isSystem && !lingers())
    yield 'To keep it running while you are logged out: loginctl enable-linger'
  if (manager === 'launchd' && !isSystem)
    yield `After a reboot, it waits for your login${plan.isBackground ? '' : ' at the screen'}. To start it with the machine, install it with --system --sudo instead.`
  if (manager === 'launchd')
    yield 'If it logs "No route to host", allow node in System Settings > Privacy & Security > Local Network.'
}

function isConfined(text: string): boolean {
  return /^UMask=0077\n(?:Nice=.*\n)?NoNewPrivileges=yes$|>Umask<\/key>\s*<integer>63</m.test(text)
}

/** Returns the earlier text. If the manager refuses, the file is as it was before. */
async function enable(
  service: Service,
  control: ServiceControl,
  text: string,
  environment: Environment,
): Promise<string | undefined> {
  const storage = storageOf(service, environment)
  const before = await storage.read(service.file)
  await storage.write(service.file, text, 0o644)
  try {
    for (const words of [...control.reload, ...control.enable])
      await tell(words, environment, 'nothing was installed; to see the file, add --print')
  } catch (error) {
    await (before === undefined
      ? storage.remove(service.file)
      : storage.write(service.file, before, 0o644))
    throw error
  }
  return before
}
