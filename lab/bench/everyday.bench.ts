// Short scripts, commands and ten calls a second, where no code becomes hot. Myelin runs as the built package with its
// defaults, beside the client of NATS for Node.js. NATS has no such command, so its short script stands in for one.

import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { natsServer } from '@myelin/fixtures/servers/servers'
import { type Bench, type Contest, defineBench } from './harness.ts'
import { temporaryFolder } from './peers/temporary.ts'

const root = resolve(import.meta.dirname, '../..')
const myelin = join(import.meta.dirname, 'everyday', 'myelin.mjs')
const nats = join(import.meta.dirname, 'everyday', 'nats.mjs')
const command = join(root, 'dist', 'package', 'main.mjs')

type Sample = () => Promise<number>

export const bench: Bench = defineBench({
  name: 'everyday',
  summary: 'Short scripts, commands and ten calls a second, beside NATS.',
  open: async ({ isQuick = false }) => {
    await using open = new AsyncDisposableStack()
    await promisify(execFile)(process.execPath, [join(root, 'scripts', 'package.ts')])
    const cwd = temporaryFolder()
    const options = { cwd, env: { PATH: process.env.PATH, HOME: cwd } }
    const run = async (...words: string[]): Promise<string> =>
      (await promisify(execFile)(process.execPath, words, options)).stdout
    const serve = async (...words: string[]): Promise<string> => {
      const child = spawn(process.execPath, words, {
        ...options,
        stdio: ['ignore', 'pipe', 'inherit'],
      })
      const ended = once(child, 'exit')
      open.defer(async () => void (child.kill('SIGKILL') && (await ended)))
      const failed = ended.then(() => Promise.reject(new Error(`${words.join(' ')} has ended`)))
      return String((await Promise.race([once(child.stdout, 'data'), failed]))[0])
    }
    const { url } = open.use(await natsServer(undefined, '', 'sync_interval: always'))
    await serve(nats, url, 'serve')
    const [first = '', second = ''] = (await serve(myelin, 'serve', 'server')).trim().split(' ')
    await run(myelin, 'join', 'script', first)
    await run(myelin, 'join', 'daemon', second)
    await serve(myelin, 'host', 'daemon')

    const whole =
      (...words: string[]): Sample =>
      async () => {
        const startMs = performance.now()
        await run(...words)
        return performance.now() - startMs
      }
    const paced =
      (...words: string[]): Sample =>
      async () =>
        Number(await run(...words, isQuick ? '2' : '40'))
    const script = whole(nats, url, 'once')
    const requests = paced(nats, url, 'request')
    const request = ['request', 'server', 'json', '{"content":"why"}']
    const contests = [
      contest(
        'a script attaches, asks once and exits',
        0.6,
        whole(myelin, 'attached', 'daemon', 'once'),
        script,
      ),
      contest('myelin request', 0.7, whole(command, ...request, '--home', 'daemon'), script),
      contest('myelin peers', 0.7, whole(command, 'peers', '--home', 'daemon'), script),
      contest(
        'a script with its own agent asks once and exits',
        1.5,
        whole(myelin, 'own', 'script', 'once'),
        script,
      ),
      contest(
        'one of ten requests a second, own agent',
        0.8,
        paced(myelin, 'own', 'script', 'request'),
        requests,
      ),
      contest(
        'one of ten requests a second, attached',
        1.3,
        paced(myelin, 'attached', 'daemon', 'request'),
        requests,
      ),
      contest(
        'one of ten mails a second',
        1.4,
        paced(myelin, 'own', 'script', 'mail'),
        paced(nats, url, 'mail'),
      ),
    ]
    const opened = open.move()
    return { contests, [Symbol.asyncDispose]: () => opened.disposeAsync() }
  },
})

function contest(title: string, ratioMax: number, ours: Sample, theirs: Sample): Contest {
  return {
    title,
    metrics: [{ metric: title, unit: 'ms', goals: [{ peer: 'nats', atMost: ratioMax }] }],
    contenders: [
      { name: 'myelin', sample: async () => [await ours()] },
      { name: 'nats', sample: async () => [await theirs()] },
    ],
  }
}
