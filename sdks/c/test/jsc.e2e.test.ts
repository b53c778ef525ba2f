// The agent in JavaScriptCore without JIT and WebAssembly, as an app on iOS has it.

import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { AsyncQueue } from '@myelin/base'
import type { HostSocket } from '@myelin/browser/embedded'
import { MemoryFile, nodeHost } from '@myelin/fixtures/browser/node-host'
import { verifies } from '@myelin/testkit'
import { layWebModules } from '../../../scripts/bundle-browser.ts'
import { layAgentScript } from '../../../scripts/embed/agent-script.ts'
import { missingTools } from '../../compliance/compliance.ts'
import { App, liveAsApp, newFolder } from './app-scene.ts'

verifies('R250')

const options = { skip: missingTools(['jsc']), tags: ['slow'] }
const appScript = join(import.meta.dirname, 'jsc-app.js')

test('in JavaScriptCore, the script for C joins, answers and gets its mail', options, async (t) => {
  const folder = newFolder(t)
  await layAgentScript(folder)
  await live(t, folder, [appScript, 'myelin-agent.js', '-e', 'runApp(myelin)'])
})

test('so do the modules of myelin/embedded', options, async (t) => {
  const folder = newFolder(t)
  await layWebModules(folder)
  writeFileSync(
    join(folder, 'app.mjs'),
    `import { embed } from './embedded.mjs'; runApp({ embed })`,
  )
  await live(t, folder, [appScript, '-m', 'app.mjs'])
})

async function live(t: TestContext, folder: string, words: readonly string[]): Promise<void> {
  const jsc = execFileSync('which', ['jsc'], { encoding: 'utf8' }).trim()
  const file = new MemoryFile()
  await liveAsApp(t, (token) => {
    const app = new App(t, [jsc, '--useJIT=false', ...words], folder)
    serveHost(app, file, token)
    return app
  })
}

/** Answers what the host in jsc-app.js asks. */
function serveHost(app: App, file: MemoryFile, token: string | undefined): void {
  const host = nodeHost()
  const sockets = new Map<number, HostSocket>()
  const events = new AsyncQueue<unknown[]>(100_000)
  const hex = (bytes?: Uint8Array) => bytes && Buffer.from(bytes).toString('hex')
  const bytes = (text: string) => new Uint8Array(Buffer.from(text, 'hex'))
  const answers: Record<string, (...given: never[]) => unknown> = {
    token: () => token,
    random: (count: number) => hex(randomBytes(count)),
    timer: (id: number, ms: number) => void host.setTimer(ms, () => events.push([id])),
    connect: (id: number, name: string, port: number) =>
      void sockets.set(
        id,
        host.connect(name, port, {
          opened: () => events.push([id, 'opened']),
          data: (all) => events.push([id, 'data', hex(all)]),
          ended: () => events.push([id, 'ended']),
          failed: (reason) => events.push([id, 'failed', reason]),
        }),
      ),
    send: (id: number, text: string) => sockets.get(id)?.write(bytes(text)),
    end: (id: number) => sockets.get(id)?.end(),
    close: (id: number) => sockets.get(id)?.close(),
    read: () => hex(file.read()),
    write: (offset: number, text: string) => file.write(offset, bytes(text)),
    replace: (text: string) => file.replace(bytes(text)),
    wait: async () => (await events.next()).value,
  }
  app.process.on('close', () => {
    for (const socket of sockets.values()) socket.close()
  })
  app.heard = async (line) => {
    if (!line.startsWith('?')) return void app.lines.push(line)
    const [name, ...given] = JSON.parse(line.slice(1)) as [string, ...never[]]
    app.process.stdin.write(`${JSON.stringify((await answers[name]?.(...given)) ?? null)}\n`)
  }
}
