// Runs the containers of a StatefulSet of deploy/ as a kubelet would, in Linux namespaces and with the files of this machine for an
// image. All pods share one network of their own, in which every name of a service means 127.0.0.1.

import assert from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { shellWord } from '@myelin/base'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { parseYaml } from '@myelin/node'

export interface Probe {
  readonly httpGet?: { readonly path: string; readonly port: number }
  readonly tcpSocket?: { readonly port: number }
}

export interface Container {
  readonly command?: readonly string[]
  readonly args?: readonly string[]
  readonly env: readonly { readonly name: string; readonly value?: string }[]
  readonly volumeMounts: readonly { name: string; mountPath: string; readOnly?: boolean }[]
  readonly startupProbe?: Probe
  readonly readinessProbe?: Probe
  readonly livenessProbe?: Probe
}

export interface Pod {
  readonly name: string
  readonly securityContext: {
    readonly runAsUser: number
    readonly fsGroup: number
    readonly sysctls?: readonly { readonly name: string; readonly value: string }[]
  }
  readonly initContainers: readonly [Container]
  readonly containers: readonly [Container]
  readonly volumes: readonly {
    readonly name: string
    readonly secret: { readonly secretName: string; readonly defaultMode: number }
  }[]
}

export interface Running {
  readonly ended: Promise<{ code: number | null; stdout: string; stderr: string }>
  readonly program: ChildProcess
}

const probing = `const { httpGet, tcpSocket } = JSON.parse(process.argv[1])
if (httpGet) fetch('http://127.0.0.1:' + httpGet.port + httpGet.path).then(({ ok }) => process.exit(ok ? 0 : 1))
else require('node:net').connect(tcpSocket.port, '127.0.0.1', () => process.exit(0))`

/** The first pod of the StatefulSet in that file. */
export function podOf(file: string): Pod {
  const text = readFileSync(
    resolve(import.meta.dirname, '../../../deploy/kubernetes', file),
    'utf8',
  )
  const parsed = parseYaml(
    text.split('\n---\n').find((one) => one.includes('kind: StatefulSet')) ?? '',
  )
  assert.ok(parsed.ok, JSON.stringify(parsed))
  const { metadata, spec } = parsed.value as {
    metadata: { name: string }
    spec: { template: { spec: Pod } }
  }
  return { ...spec.template.spec, name: `${metadata.name}-0` }
}

export class Kubelet implements AsyncDisposable {
  /** The keys of each Secret, with their values. */
  readonly secrets: Record<string, Record<string, string>> = {}
  readonly #folder = mkdtempSync(join(tmpdir(), 'myelin-kubelet-'))
  readonly #running: Running[] = []
  readonly #network = spawn('unshare', ['--net', 'sh', '-ec', 'ip link set lo up; echo; exec cat'])

  static async start(): Promise<Kubelet> {
    const kubelet = new Kubelet()
    await once(kubelet.#network.stdout, 'data')
    const command = [commandProgram, ...commandWords].map((word) => shellWord(word)).join(' ')
    const folder = kubelet.#folder
    writeFileSync(join(folder, 'myelin'), `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 })
    writeFileSync(
      join(folder, 'hosts'),
      '127.0.0.1 localhost authority.myelin-secure.svc.cluster.local\n',
    )
    return kubelet
  }

  volume(pod: Pod, name: string): string {
    return join(this.#folder, pod.name, name)
  }

  /** Applies fsGroup whatever its policy says, as some storage drivers do. */
  mount(pod: Pod): void {
    const home = this.volume(pod, 'home')
    mkdirSync(home, { recursive: true })
    execFileSync('find', [home, '-type', 'd', '-exec', 'chmod', 'ug+rwx,g+s', '{}', '+'])
    execFileSync('find', [home, '-type', 'f', '-exec', 'chmod', 'ug+rw', '{}', '+'])
    for (const { name, secret } of pod.volumes) {
      const volume = this.volume(pod, name)
      rmSync(volume, { recursive: true, force: true })
      mkdirSync(join(volume, '..version'), { recursive: true })
      symlinkSync('..version', join(volume, '..data'))
      for (const [key, value] of Object.entries(this.secrets[secret.secretName] ?? {})) {
        writeFileSync(join(volume, '..version', key), value, { mode: secret.defaultMode })
        symlinkSync(`..data/${key}`, join(volume, key))
      }
      execFileSync('chmod', ['3777', volume])
    }
    for (const { name, value } of pod.securityContext.sysctls ?? [])
      execFileSync('nsenter', [
        ...this.#entering(),
        'sh',
        '-c',
        `echo ${value} > /proc/sys/${name.replaceAll('.', '/')}`,
      ])
  }

  /** `words` run in place of the container's own, as with `kubectl exec`. */
  run(pod: Pod, container: Container, words?: readonly string[]): Running {
    const { command = ['myelin'], args = [], env, volumeMounts } = container
    const { runAsUser, fsGroup } = pod.securityContext
    const script = [
      `mount --bind ${this.#folder}/hosts /etc/hosts`,
      ...['/var/lib', '/run'].map((path) => `mount -t tmpfs tmpfs ${path}`),
      ...volumeMounts.flatMap(({ name, mountPath, readOnly }) => [
        `mkdir -p ${mountPath}`,
        `mount --bind ${readOnly ? '-o ro ' : ''}${this.volume(pod, name)} ${mountPath}`,
      ]),
      `mount --rbind ${tmpdir()} ${tmpdir()}`,
      ...[tmpdir(), '/var/lib', '/run', '/'].map((path) => `mount -o remount,bind,ro ${path}`),
      'cd /var/lib/myelin',
      `exec unshare --user --map-user=${runAsUser} --map-group=${fsGroup} "$@"`,
    ].join('\n')
    const environment = {
      PATH: `${this.#folder}:${process.env.PATH}`,
      HOME: '/home/node',
      KUBERNETES_SERVICE_HOST: '127.0.0.1',
      ...Object.fromEntries(env.map(({ name, value = pod.name }) => [name, value])),
    }
    const own = words ?? [...command, ...args]
    return this.#start(['unshare', '--mount', 'sh', '-ec', script, 'sh', ...own], environment)
  }

  async passes(probe: Probe | undefined): Promise<boolean> {
    const words = [process.execPath, '-e', probing, JSON.stringify(probe)]
    return (await this.#start(words, { PATH: process.env.PATH }).ended).code === 0
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { program } of this.#running) program.kill('SIGKILL')
    this.#network.kill()
    await Promise.all(this.#running.map(({ ended }) => ended))
    rmSync(this.#folder, { recursive: true })
  }

  #start(words: readonly string[], env: NodeJS.ProcessEnv): Running {
    const program = spawn('nsenter', [...this.#entering(), ...words], {
      env,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    const ended = Promise.all([
      once(program, 'exit'),
      program.stdout.toArray(),
      program.stderr.toArray(),
    ]).then(([[code], out, errors]) => ({ code, stdout: out.join(''), stderr: errors.join('') }))
    this.#running.push({ program, ended })
    return { program, ended }
  }

  #entering(): readonly string[] {
    return ['--target', String(this.#network.pid), '--net']
  }
}
