// Runs Myelin against real servers that are killed, frozen, refusing logins, full, slow, restarted empty, or whose certificate is
// renewed. Fails unless in each cell Myelin goes on or says what is wrong, works again afterwards, and has what it confirmed.
//
//   npm run lab -- servers --only redis --trouble full
//     --only SERVER    the rows of one server, or one row, such as "nats jobs"
//     --trouble NAME   killed, frozen, refusing, full, slow, empty or renewed
//     --at-once N      cells at the same time; 4 by default
//     --keep           keep the logs of the cells that pass, too
//     --write          put the table into design/evidence/servers.md
//
// It needs Linux, with ip and unshare, and the servers from: npm run install:servers -- --collector

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { patientMs, skipWithoutTool } from '@myelin/testkit'
import { makeAuthority } from './certificates.ts'
import { fails, type Verdict } from './judge.ts'
import { type Row, type TroubleName, troubleNames } from './row.ts'
import { rows } from './rows.ts'
import { type Played, tableOf, writeTable } from './table.ts'

const cellMsMax = 300_000
const namespaces = ['--user', '--map-root-user', '--net', '--mount', '--pid', '--mount-proc']

const { values } = parseArgs({
  options: {
    only: { type: 'string' },
    trouble: { type: 'string' },
    'at-once': { type: 'string', default: '4' },
    keep: { type: 'boolean', default: false },
    write: { type: 'boolean', default: false },
  },
})
const { only, trouble: wanted } = values
const chosen = rows.filter(({ server, use }) =>
  [undefined, server, server.split(' ')[0], `${server} ${use}`].includes(only),
)
const troubles = troubleNames.filter((name) => name === (wanted ?? name))
const atOnce = Number(values['at-once'])
if (chosen.length === 0)
  refuse(`--only takes: ${[...new Set(rows.map(({ server }) => server))].join(', ')}`)
if (troubles.length === 0) refuse(`--trouble takes: ${troubleNames.join(', ')}`)
if (!Number.isInteger(atOnce) || atOnce < 1) refuse('--at-once takes a whole number from 1')
if (values.write && (only ?? wanted) !== undefined) refuse('--write needs the whole table')
for (const [program] of chosen.map(({ version }) => version))
  if (skipWithoutTool(program))
    refuse(`there is no ${program}; run: npm run install:servers -- --collector`)

const stop = new AbortController()
process.on('exit', () => stop.abort())
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(130))
const folder = mkdtempSync(join(tmpdir(), 'myelin-servers-'))
const env = { ...process.env, NODE_EXTRA_CA_CERTS: makeAuthority(folder) }
const beganMs = performance.now()
const waiting = chosen.flatMap((row) =>
  troubles
    .filter((trouble) => !row.without?.[trouble] && (row.only?.includes(trouble) ?? true))
    .map((trouble) => ({ row, trouble })),
)
const played: Played[] = []
await Promise.all(
  Array.from({ length: atOnce }, async () => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const { row, trouble } = next
      const verdict = await play(row, trouble)
      played.push({ row, trouble, ...verdict })
      console.log(`${row.server} ${row.use}, ${trouble}: ${verdict.outcome}  ${verdict.words}`)
    }
  }),
)
const table = tableOf(chosen, troubles, played, performance.now() - beganMs)
console.log(`\n${table}`)
if (values.write) writeTable(table)
const hasFailed = played.some(({ outcome }) => outcome === 'FAILS')
if (hasFailed || values.keep) console.log(`The logs are in ${folder}`)
else rmSync(folder, { recursive: true, force: true })
process.exitCode = hasFailed ? 1 : 0

async function play(row: Row, trouble: TroubleName): Promise<Verdict> {
  const own = join(folder, `${row.server}-${row.use}-${trouble}`.replaceAll(' ', '-'))
  mkdirSync(own)
  const node = [process.execPath, ...process.execArgv, join(import.meta.dirname, 'play.ts')]
  const words = [...namespaces, '--kill-child', ...node, `${rows.indexOf(row)}`, trouble, own]
  const limits = { timeout: patientMs(cellMsMax), signal: stop.signal }
  await once(
    spawn('unshare', words, { env, stdio: 'inherit', killSignal: 'SIGKILL', ...limits }),
    'exit',
  )
  const file = join(own, 'verdict.json')
  if (!existsSync(file)) return fails('the cell ended without a verdict')
  return JSON.parse(readFileSync(file, 'utf8'))
}

function refuse(reason: string): never {
  console.error(reason)
  process.exit(2)
}
