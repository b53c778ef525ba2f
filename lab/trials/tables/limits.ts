// Takes each limit of tables that leads to a refusal through the command, and through the library where that has the
// door. Fails unless a value at the limit works, and one beyond it is refused by name within 5 s and 512 MB. It needs
// GNU time.
//
//   npm run lab -- table-limits [NAME...]

import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { type LimitCase, limitCases, smallModel } from './limit-cases.ts'

const program = `
  import { readFileSync } from 'node:fs'
  import { openTable, predict, tableModelFromFile } from '${import.meta.resolve('@myelin/learning/tables')}'
  const model = tableModelFromFile(readFileSync('model'))
  if (!model.ok) throw new Error(model.fault)
  for await (const _ of predict(model.value, await openTable('table')));`
const command = (words: string) => [commandProgram, ...commandWords, ...words.split(' ')]
const names = process.argv.slice(2)

for (const [name, limit] of Object.entries(limitCases))
  if (names.length === 0 || names.includes(name))
    for (const more of [0, 1] as const) attempt(name, limit, more)

function attempt(name: string, { inputs, refusal }: LimitCase, more: 0 | 1): void {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-limits-'))
  const { table, model = smallModel, training } = inputs(more)
  writeFileSync(join(folder.path, 'table'), table)
  writeFileSync(join(folder.path, 'model'), model)
  const doors = training
    ? { command: command(`swarm --agents 1 --rounds 1 --target c0 --data table ${training}`) }
    : {
        command: command('learn predict model table'),
        library: [
          process.execPath,
          '--conditions=@myelin/source',
          '--input-type=module',
          '-e',
          program,
        ],
      }
  for (const [door, words] of Object.entries(doors)) {
    const { status, stderr } = spawnSync('time', ['-q', '-f', '%e %M', '-o', 'cost', ...words], {
      cwd: folder.path,
      encoding: 'utf8',
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    const [seconds = 0, kibibytes = 0] = readFileSync(join(folder.path, 'cost'), 'utf8')
      .split(' ')
      .map(Number)
    const megabytes = Math.round(kibibytes * 1.024e-3)
    const isMet = more
      ? status !== 0 && refusal.test(stderr) && seconds <= 5 && megabytes <= 512
      : status === 0
    const verdict = isMet ? '' : `; MISSED ${stderr.slice(-400)}`
    console.log(
      `${name}, ${more ? 'beyond' : 'within'}, ${door}: ${seconds} s, ${megabytes} MB${verdict}`,
    )
    if (!isMet) process.exitCode = 1
  }
}
