// Real servers on free loopback ports, killed with SIGKILL and started again on the same files.

import assert from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { eventually, freePort, runTool } from '@myelin/testkit'

export interface Server extends AsyncDisposable {
  readonly url: string
  /** Its certificate (PEM), where it has one: it has signed that itself. */
  readonly authority: string
  /** Where it keeps its files. */
  readonly folder: string
  /** SIGKILL; resolves when the process is gone. */
  kill(): Promise<void>
  /** With more arguments than the last time, where some are given. */
  start(more?: readonly string[]): Promise<void>
  /** Deletes its data, while it does not run. */
  wipe(): void
  /** SIGSTOP: it answers nothing, and its connections stay open. */
  freeze(): void
  thaw(): void
}

/** With TLS where a name is given for its certificate, `IP:…` or `DNS:…`; `settings` are lines of its configuration, and `jetStream` of that block. */
export async function natsServer(name?: string, settings = '', jetStream = ''): Promise<Server> {
  return await server('nats-server', name === undefined ? 'nats' : 'tls', (folder, port) => {
    const file = join(folder, 'nats.conf')
    const tls = name === undefined ? '' : `tls { ${certificate(folder, name)} }\n`
    const common = `listen: "127.0.0.1:${port}"\njetstream { store_dir: "${folder}"\n${jetStream} }\n`
    writeFileSync(file, `${common}${tls}${settings}\n`)
    return ['-c', file]
  })
}

/** With TLS where a name is given for its certificate. */
export async function etcdServer(name?: string, more: readonly string[] = []): Promise<Server> {
  const peers = `http://127.0.0.1:${await freePort()}`
  return await server('etcd', name === undefined ? 'etcd' : 'etcds', (folder, port) => {
    const clients = `${name === undefined ? 'http' : 'https'}://127.0.0.1:${port}`
    const tls = name === undefined ? [] : ['--cert-file', join(folder, certificateName)]
    if (name !== undefined) {
      certificate(folder, name)
      tls.push('--key-file', join(folder, 'key.pem'))
    }
    return [
      ...['--data-dir', join(folder, 'etcd'), '--log-level', 'error', '--logger', 'zap', ...tls],
      ...['--listen-client-urls', clients, '--advertise-client-urls', clients],
      ...['--listen-peer-urls', peers, '--initial-advertise-peer-urls', peers],
      ...['--initial-cluster', `default=${peers}`, ...more],
    ]
  })
}

/** Returns what it prints. */
export async function etcdctl({ url, folder }: Server, ...words: string[]): Promise<string> {
  const isSecure = url.startsWith('etcds:')
  const endpoint = url.replace(/^etcds?/, isSecure ? 'https' : 'http')
  const ca = isSecure ? ['--cacert', join(folder, certificateName)] : []
  const common = ['--endpoints', endpoint, '--command-timeout=60s', '--dial-timeout=60s', ...ca]
  const run = await runTool('etcdctl', [...common, ...words], { environment: { ETCDCTL_API: '3' } })
  assert.equal(run.code, 0, run.stderr)
  return run.stdout
}

export function certificate(folder: string, name: string): string {
  const [key, cert] = [join(folder, 'key.pem'), join(folder, certificateName)]
  const words = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '2', '-subj', '/CN=nats']
  const files = ['-keyout', key, '-out', cert, '-addext', `subjectAltName=${name}`]
  execFileSync('openssl', [...words, ...files], { stdio: 'pipe' })
  return `cert_file: "${cert}", key_file: "${key}"`
}

const certificateName = 'cert.pem'
const dataNames = ['jetstream', 'etcd', 'appendonlydir', 'appendonly.aof']

export async function redisServer(settings: readonly string[] = synced): Promise<Server> {
  return await server('redis-server', 'redis', (folder, port) => {
    const place = ['--port', `${port}`, '--bind', '127.0.0.1', '--dir', folder, '--save', '']
    return [...place, ...settings]
  })
}

export const synced = ['--appendonly', 'yes', '--appendfsync', 'always']

export async function server(
  program: string,
  scheme: string,
  words: (folder: string, port: number) => string[],
): Promise<Server> {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-engine-'))
  const port = await freePort()
  let child: ChildProcess | undefined
  const kill = async () => {
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return
    const gone = once(child, 'exit')
    child.kill('SIGKILL')
    await gone
  }
  const start = async (more: readonly string[] = []) => {
    child = spawn(program, [...words(folder, port), ...more], { stdio: 'ignore' })
    await eventually(() => answers(port))
  }
  // A test that is cut off leaves no server behind.
  const end = () => void child?.kill('SIGKILL')
  process.once('exit', end)
  await start()
  return {
    url: `${scheme}://127.0.0.1:${port}`,
    authority: join(folder, certificateName),
    folder,
    kill,
    start,
    wipe: () => {
      for (const name of dataNames) rmSync(join(folder, name), { recursive: true, force: true })
    },
    freeze: () => void child?.kill('SIGSTOP'),
    thaw: () => void child?.kill('SIGCONT'),
    [Symbol.asyncDispose]: async () => {
      await kill()
      process.off('exit', end)
      rmSync(folder, { recursive: true, force: true })
    },
  }
}

/** Whether somebody listens there, on this machine. */
export async function answers(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1')
  const isOpen = await new Promise<boolean>((resolve) => {
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false))
  })
  socket.destroy()
  return isOpen
}
