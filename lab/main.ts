// Lists the tools of the lab, or starts one with the flags of Node.js that it needs.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { constants } from 'node:os'
import { join } from 'node:path'
import { pinPython } from '../scripts/programs/python.ts'
import { ownNetwork } from './own-network.ts'
import { type Tool, toolGroups, tools } from './tools.ts'

const root = join(import.meta.dirname, '..')
pinPython()

const [name, ...words] = process.argv.slice(2)
const tool = tools.get(name ?? '')
if (name === undefined || asksForHelp(name)) console.log(listing())
else if (tool === undefined) process.exitCode = await refuse(name)
else if (words.some(asksForHelp)) console.log(helpOf(tool))
else process.exitCode = await run(tool, words)

function asksForHelp(word: string): boolean {
  return word === '--help' || word === '-h'
}

function listing(): string {
  const width = Math.max(...[...tools.keys()].map(({ length }) => length))
  const groups = Object.entries(toolGroups).map(([title, group]) => {
    const lines = Object.entries(group).map(
      ([name, { summary }]) => `  ${name.padEnd(width)}  ${summary}`,
    )
    return [title, ...lines].join('\n')
  })
  const usage = 'Run a tool with "npm run lab -- NAME [OPTIONS]". Add --help to see its options.'
  return [usage, ...groups].join('\n\n')
}

async function refuse(name: string): Promise<number> {
  const { nearestName } = await import('@myelin/node')
  const nearest = nearestName(name, tools.keys())
  const hint = nearest === undefined ? '' : ` Did you mean "${nearest}"?`
  console.error(`lab: there is no tool ${JSON.stringify(name)}.${hint} "npm run lab" lists them.`)
  return 2
}

function helpOf({ file }: Tool): string {
  const header = /^(?:\/\/.*\n)*/.exec(readFileSync(join(root, file), 'utf8'))?.[0] ?? ''
  return `${header.replace(/^\/\/ ?/gm, '')}\nSource: ${file}`
}

/** Returns the exit code of the tool, which is 128 plus the number of a signal that ended it. */
async function run(tool: Tool, words: readonly string[]): Promise<number> {
  const { file, nodeFlags = [], needsOwnNetwork } = tool
  const node = [process.execPath, '--conditions=@myelin/source', ...nodeFlags, join(root, file)]
  const [program = '', ...rest] = [...(needsOwnNetwork ? ownNetwork : []), ...node, ...words]
  const child = spawn(program, rest, { stdio: 'inherit' })
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => child.kill(signal))
  const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals]
  return code ?? 128 + constants.signals[signal]
}
