// Checks the door for coding agents with the software of others, which is installed into a folder of
// its own:
//
//   npm run lab -- mcp conformance   the suite of the protocol, both revisions, against our HTTP server
//   npm run lab -- mcp inspector     the MCP inspector lists and calls each tool of `myelin mcp`
//   npm run lab -- mcp frameworks    agents of LangChain and Pydantic AI join and write to each other

import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { commandWords } from '@myelin/fixtures/command/command-words'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { toolsFolder } from '@myelin/testkit'
import { fromPypi } from '../../../scripts/programs/versions.ts'
import { serveFixtures } from './fixture-server.ts'

const programs = {
  conformance: ['@modelcontextprotocol/conformance', '0.2.0-alpha.12', 'dist/index.js'],
  inspector: ['@modelcontextprotocol/inspector', '2.12.0', 'clients/launcher/build/index.js'],
} as const
const pythonPackages = [fromPypi('langchain-mcp-adapters'), fromPypi('pydantic-ai-slim', 'mcp')]

/** Arguments with which each tool answers without another assistant. */
const trials: Readonly<Record<string, object>> = {
  who: {},
  send: { to: 'human', text: 'Hello' },
  inbox: {},
  read: { ids: ['00000000'] },
  wait: { seconds: 1 },
  lease: { path: 'src/api' },
  ask_human: { question: 'Continue?' },
  status: { task: 'testing' },
}

const checks: Readonly<Record<string, () => Promise<boolean>>> = {
  conformance: checkConformance,
  inspector: checkInspector,
  frameworks: checkFrameworks,
}
const [, , ...wanted] = process.argv
const failed: string[] = []
for (const name of wanted.length > 0 ? wanted : Object.keys(checks)) {
  const check = checks[name]
  if (check === undefined) throw new Error(`choose from ${Object.keys(checks).join(', ')}`)
  if (!(await check())) failed.push(name)
}
console.log(failed.length === 0 ? 'all passed' : `failed: ${failed.join(', ')}`)
process.exit(failed.length)

async function checkConformance(): Promise<boolean> {
  const suite = install('conformance')
  await using server = await serveFixtures(0)
  const revisions = ['2026-07-28', '2025-11-25']
  let isGood = true
  for (const revision of revisions) {
    const words = ['server', '--url', `${server.url}/mcp`, '--requirements', revision]
    // The server is in this process, which therefore must not wait for the suite.
    const child = spawn(process.execPath, [suite, ...words], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    let report = ''
    for await (const chunk of child.stdout) report += chunk
    const [code] = child.exitCode === null ? await once(child, 'close') : [child.exitCode]
    console.log(`\n${revision}\n${report.slice(report.indexOf('=== SUMMARY'))}`)
    isGood &&= code === 0
  }
  return isGood
}

async function checkInspector(): Promise<boolean> {
  const inspector = install('inspector')
  await using machine = await startMachine()
  const server = [process.execPath, ...commandWords, 'mcp', '--home', machine.home]
  const inspect = (...words: readonly string[]) => {
    const all = [inspector, '--cli', ...server, ...words]
    const { stdout, status } = spawnSync(process.execPath, all, {
      encoding: 'utf8',
      timeout: 60_000,
    })
    return { code: status, answer: stdout }
  }
  const listed = inspect('--method', 'tools/list')
  let isGood = listed.code === 0
  for (const [tool, given] of Object.entries(trials)) {
    const words = ['--tool-name', tool, '--tool-args-json', JSON.stringify(given)]
    const { code, answer } = inspect('--method', 'tools/call', ...words)
    const isListed = listed.answer.includes(`"name": "${tool}"`)
    // There is no letter to read, and the tool says so.
    const isAnswered = tool === 'read' ? answer.includes('you have no letter') : code === 0
    console.log(`${tool}: ${isListed && isAnswered ? 'listed and called' : `failed\n${answer}`}`)
    isGood &&= isListed && isAnswered
  }
  return isGood
}

async function checkFrameworks(): Promise<boolean> {
  const folder = join(toolsFolder(), 'mcp-frameworks')
  const python = join(folder, 'bin', 'python')
  if (!existsSync(python)) {
    run('python3', ['-m', 'venv', folder])
    run(python, ['-m', 'pip', 'install', '--quiet', ...pythonPackages])
  }
  await using machine = await startMachine()
  const script = resolve(import.meta.dirname, 'frameworks.py')
  return run(python, [script, machine.home, process.execPath, ...commandWords]) === 0
}

/** An agent in a home of its own, which listens nowhere. */
async function startMachine() {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-mcp-'))
  const home = join(folder, 'home')
  await runMyelin(['init', '--home', home, '--name', 'laptop'], { cwd: folder })
  const agent = startMyelin(['up', '--home', home], { cwd: folder })
  await agent.line(/agent-started/)
  return {
    home,
    [Symbol.asyncDispose]: async () => {
      await agent[Symbol.asyncDispose]()
      rmSync(folder, { recursive: true, force: true })
    },
  }
}

/** Installs a program of npm once, and returns its entry. */
function install(program: keyof typeof programs): string {
  const [name, version, entry] = programs[program]
  const folder = join(toolsFolder(), `mcp-${program}-${version}`)
  const path = join(folder, 'node_modules', name, entry)
  if (!existsSync(path)) {
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, 'package.json'), '{}')
    const words = ['install', '--no-audit', '--no-fund', '--ignore-scripts', `${name}@${version}`]
    run('npm', ['--prefix', folder, ...words])
  }
  return path
}

function run(program: string, words: readonly string[]): number | null {
  return spawnSync(program, words, { stdio: 'inherit', timeout: 10 * 60_000 }).status
}
