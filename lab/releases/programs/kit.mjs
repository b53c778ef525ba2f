// What the programs share. It uses only what every compared release has.

import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { globSync, mkdirSync, statSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { createAgent, serveControl } from 'myelin'

export const { log } = console
export const pause = setTimeout
export const range = (count) => Array.from({ length: count }, (_, at) => at)
/** Empty, unless the program runs with the option of its difference. */
export const options = JSON.parse(process.env.OPTIONS)

const loopback = ['/ip4/127.0.0.1/tcp/0']

export function startAgent(name, more) {
  return createAgent({ name, listen: loopback, log: { level: 'error' }, ...more })
}

export async function until(holds) {
  while (!(await holds())) await pause(10)
}

export const asleep = (job) => until(async () => (await job.status()).sleep)

/** Runs one job, and prints its result or the code of its error. */
export async function runJob(handler, { worker, job: terms, meanwhile, agent: given } = {}) {
  await using own = given ? undefined : await startAgent('solo')
  const { jobs } = given ?? own
  jobs.work('q', handler, { ...worker, ...options.worker })
  const job = await jobs.submit('q', 1, { backoffMs: 5, ...terms })
  await meanwhile?.(job, jobs)
  log('result', await job.result().catch((error) => error.code))
  return await job.status()
}

/** A step that prints its call. */
export const effect = (name, value) => () => {
  log(name)
  return value
}

export const failing = (name, error) => () => {
  log(name)
  throw error ?? new Error('no answer')
}

export function write(path, text) {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

/** Resolves with the exit code and the output of the command. */
export function myelin(line, terms) {
  return new Promise((resolve) =>
    execFile('myelin', line.trim().split(/ +/), terms, (error, stdout, stderr) => {
      process.stderr.write(stderr)
      resolve({ code: error?.code ?? 0, stdout })
    }),
  )
}

/** Starts a command that runs until it is disposed of, and resolves when it has printed `sign`. */
export async function serve(words, sign, terms) {
  const child = spawn('myelin', words, { ...terms, stdio: ['ignore', 'pipe', 'pipe'] })
  const ended = once(child, 'close')
  let output = ''
  child.stdout.on('data', (data) => (output += data))
  child.stderr.on('data', (data) => (output += data)).pipe(process.stderr)
  await until(() => output.includes(sign) || child.exitCode !== null)
  if (child.exitCode !== null) throw new Error(`myelin ${words.join(' ')} has ended`)
  return { output, [Symbol.asyncDispose]: () => child.kill() && ended }
}

/** An agent whose home is its name, and which commands can use. */
export async function startDaemon(name) {
  const agent = await startAgent(name, { home: name })
  return { agent, control: await serveControl(agent, { home: name }) }
}

/** Sends the folder `out` to another agent, prints the exit code, and resolves with the files that have arrived. */
export async function sendFolder(flags = '') {
  const [nas, app] = [await startDaemon('nas'), await startDaemon('app')]
  await app.agent.join(await nas.agent.invite())
  {
    const words = 'file receive in --from app --quota 1GB --home nas --json'.split(' ')
    await using _receiver = await serve(words, '{')
    const { code } = await myelin(`file send nas out --home app ${flags} ${options.flags ?? ''}`)
    log('file send exits with', code)
  }
  for (const { agent, control } of [nas, app]) {
    await control[Symbol.asyncDispose]()
    await agent.close()
  }
  const files = globSync('in/*/out/**/*').filter((path) => statSync(path).isFile())
  return new Map(files.sort().map((path) => [path.replace(/^.*?\/out\//, ''), path]))
}

/** Starts the agent of the home `home` from a folder, and resolves with a part of its settings. */
export async function startFrom(cwd, { flags = [], env } = {}) {
  mkdirSync(cwd, { recursive: true })
  const words = ['up', '--home', '../home', '--listen', loopback[0], ...flags]
  await using _daemon = await serve(words, '/p2p/', { cwd, env: { ...process.env, ...env } })
  const { stdout } = await myelin('status --home home --json')
  return JSON.parse(stdout)
}
