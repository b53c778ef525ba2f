// Runs the server of someone else on loopback, in a folder of its own, for as long as a test needs it.

import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { eventually, freePort, patientMs } from '@myelin/testkit'

export interface ServerSetup {
  readonly words: readonly string[]
  /** Written to the folder before it starts. */
  readonly files?: Readonly<Record<string, string>>
  readonly environment?: Readonly<Record<string, string>>
}

export interface ServerProgram extends AsyncDisposable {
  readonly port: number
  readonly program: ChildProcessWithoutNullStreams
}

/** Resolves when it listens. Rejects with what it has said if it ends before. */
export async function startServer(
  name: string,
  setup: (port: number, folder: string) => ServerSetup,
): Promise<ServerProgram> {
  const [port, folder] = [await freePort(), mkdtempSync(join(tmpdir(), 'myelin-server-'))]
  const { words, files = {}, environment } = setup(port, folder)
  // Servers that are started by root go on as another user.
  chmodSync(folder, 0o755)
  for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text)
  const program = spawn(name, words, {
    cwd: folder,
    env: { ...process.env, ...environment },
    timeout: patientMs(300_000),
  })
  const ended = once(program, 'exit')
  let said = ''
  program.stdout.resume()
  program.stderr.on('data', (chunk) => {
    said += chunk
  })
  const stop = async () => {
    program.kill()
    await ended
    rmSync(folder, { recursive: true })
  }
  const listens = async () => {
    if (await isOpen(port)) return true
    if (program.exitCode === null && program.signalCode === null) return false
    throw new Error(`${name} has ended: ${said}`)
  }
  try {
    await eventually(listens, { what: `${name} to listen`, withinMs: 60_000 })
  } catch (error) {
    await stop()
    throw error
  }
  return { port, program, [Symbol.asyncDispose]: stop }
}

/** `server` is what follows `listen`, up to the end of its block. */
export function startNginx(
  server: string,
  files: Readonly<Record<string, string>>,
): Promise<ServerProgram> {
  const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (use) => `${use}_temp_path temp;`,
  )
  return startServer('nginx', (port, folder) => ({
    words: ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr'],
    files: {
      ...files,
      'nginx.conf': `daemon off; master_process off; pid pid; events {}
http { access_log off; ${folders.join(' ')} server { root .; listen 127.0.0.1:${port} ${server} } }`,
    },
  }))
}

async function isOpen(port: number): Promise<boolean> {
  const socket = connect({ port, host: '127.0.0.1' })
  const isConnected = await once(socket, 'connect').then(
    () => true,
    () => false,
  )
  socket.destroy()
  return isConnected
}
