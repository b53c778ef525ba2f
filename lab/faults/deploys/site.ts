// Two machines with the packed package, and a collector. The front keeps the queues and runs the service, and the
// back runs the workers. This process and the collector are outside both, in the same network.

import { execFileSync } from 'node:child_process'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { delimiter, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { type Machine, Networks } from '@myelin/fixtures/networks/namespaces'
import type { Installation } from '@myelin/fixtures/samples/installation'
import { python } from '@myelin/fixtures/samples/python'
import { libraries } from './libraries.ts'
import { Program } from './program.ts'
import { type Release, writeRelease } from './releases.ts'

const addresses = { front: '10.0.0.1', back: '10.0.0.2', outside: '10.0.0.3' }
export const serviceUrl = `http://${addresses.front}:8080`

/** What runs of one release. Its workers have an agent with a new key, as on a machine that was replaced. */
export interface Deployment {
  readonly version: number
  readonly folder: string
  readonly service: Program
  readonly agent: Program
  readonly worker: Program
  readonly notes: Program
}

/** Where a program runs. */
interface Host {
  readonly machine: Machine
  readonly home: string
}

export class Site implements AsyncDisposable {
  readonly charges: string
  readonly spans: string
  readonly collector: Program
  readonly keeper: Program
  /** Those of the two machines, also the ones that have ended. */
  readonly programs: Program[] = []
  readonly #installation: Installation
  readonly #logs: string
  readonly #networks = new Networks('lan')
  readonly #front: Host
  readonly #back: Machine

  constructor(installation: Installation, logs: string) {
    this.#installation = installation
    this.#logs = logs
    symlinkSync(libraries.openTelemetry, this.path('node_modules/@opentelemetry'))
    this.charges = join(logs, 'charges.json')
    this.spans = join(logs, 'spans.json')
    writeFileSync(this.charges, '')
    this.#front = { machine: this.#machine('front'), home: this.#home('front') }
    this.#back = this.#machine('back')
    this.#connectOutside()
    this.collector = this.#collector()
    this.keeper = this.#agent('front', this.#front)
  }

  path(name: string): string {
    return join(this.#installation.folder, name)
  }

  /** The library as the packed package has it. */
  async library(): Promise<typeof import('myelin')> {
    const file = createRequire(this.path('package.json')).resolve('myelin')
    return await import(pathToFileURL(file).href)
  }

  /** Runs a command at the front, and returns what it prints. */
  myelin(...words: string[]): string {
    return this.#command(this.#front, words)
  }

  /** Lays out a release, and starts nothing. */
  prepare(number: number, release: Release): Deployment {
    const cwd = this.path(`release-${number}`)
    writeRelease(cwd, release)
    const back = { machine: this.#back, home: this.#home(`back-${number}`) }
    this.#command(back, ['mesh', 'use', '-'], this.myelin('mesh', 'key'))
    const node = [process.execPath, '--import', './tracing.ts']
    const instrumented = [python, libraries.instrument, python]
    const program = (name: string, host: Host, words: readonly string[]): Program =>
      this.#program(`${name}-${number}`, host, words, { cwd, service: name })
    return {
      version: release.version,
      folder: cwd,
      service: program('service', this.#front, [...node, 'service.ts']),
      agent: this.#agent(`back-${number}`, back),
      worker: program('worker', back, [...node, 'worker.ts']),
      notes: program('notes', back, [...instrumented, 'notes.py']),
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.programs, this.collector].map((program) => program.close()))
    await this.#networks[Symbol.asyncDispose]()
  }

  #machine(name: 'front' | 'back'): Machine {
    const machine = this.#networks.machine(name, { lan: addresses[name] })
    // Discovery by mDNS needs a route for multicast.
    machine.run('ip', ['route', 'add', 'default', 'dev', 'lan'])
    return machine
  }

  #connectOutside(): void {
    const ip = (line: string): Buffer => execFileSync('ip', line.split(' '))
    ip(`link add lan type veth peer name outside netns ${this.#networks.switch.namespace}`)
    this.#networks.switch.run('ip', ['link', 'set', 'outside', 'master', 'lan', 'up'])
    ip(`address add ${addresses.outside}/24 dev lan`)
    ip('link set lo up')
    ip('link set lan up')
    ip('route add default dev lan')
  }

  #home(name: string): string {
    mkdirSync(this.path(name), { mode: 0o700 })
    return this.path(name)
  }

  #collector(): Program {
    const settings = {
      receivers: { otlp: { protocols: { http: { endpoint: `${addresses.outside}:4318` } } } },
      exporters: { file: { path: this.spans } },
      service: { pipelines: { traces: { receivers: ['otlp'], exporters: ['file'] } } },
    }
    writeFileSync(this.path('collector.json'), JSON.stringify(settings))
    return new Program({
      name: 'collector',
      words: ['otelcol', '--config', 'collector.json'],
      cwd: this.#installation.folder,
      env: { PATH: process.env.PATH ?? '' },
      log: join(this.#logs, 'collector.log'),
    })
  }

  #agent(name: string, host: Host): Program {
    const words = ['myelin', 'up', '--mesh', '--name', name, '--json']
    return this.#program(name, host, words, { cwd: host.home, service: name })
  }

  #command({ machine, home }: Host, words: readonly string[], input = ''): string {
    const env = { ...this.#installation.environment, HOME: home }
    return machine.run('myelin', words, input, { cwd: home, env, timeout: 60_000 })
  }

  #program(
    name: string,
    { machine, home }: Host,
    words: readonly string[],
    { cwd, service }: { readonly cwd: string; readonly service: string },
  ): Program {
    const { environment } = this.#installation
    const env = {
      ...environment,
      PYTHONPATH: [libraries.python, environment.PYTHONPATH].join(delimiter),
      HOME: home,
      HOST: addresses.front,
      CHARGES: this.charges,
      OTEL_SERVICE_NAME: service,
      OTEL_EXPORTER_OTLP_ENDPOINT: `http://${addresses.outside}:4318`,
      OTEL_EXPORTER_OTLP_PROTOCOL: 'http/protobuf',
      OTEL_METRICS_EXPORTER: 'none',
      OTEL_LOGS_EXPORTER: 'none',
      OTEL_BSP_SCHEDULE_DELAY: '500',
    }
    const inMachine = ['ip', 'netns', 'exec', machine.namespace, ...words]
    const log = join(this.#logs, `${name}.log`)
    const program = new Program({ name, words: inMachine, cwd, env, log })
    this.programs.push(program)
    return program
  }
}
