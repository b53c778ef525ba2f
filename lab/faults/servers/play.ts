// The process of one cell. It is the first of its namespaces, so its servers and mounts end with it.

import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describeError } from '@myelin/base'
import { Cell } from './cell.ts'
import { fails, judge, type Verdict } from './judge.ts'
import type { Row, TroubleName } from './row.ts'
import { rows } from './rows.ts'

const [index, trouble, folder = ''] = process.argv.slice(2)
const cell = new Cell(trouble as TroubleName, folder)
process.on('uncaughtException', (error) => {
  cell.note(`${error.stack}`)
  end(fails(describeError(error)))
})
execFileSync('ip', ['link', 'set', 'lo', 'up'])
end(await judge(cell, await (rows[Number(index)] as Row).open(cell)))

function end(verdict: Verdict): never {
  writeFileSync(join(folder, 'verdict.json'), JSON.stringify(verdict))
  process.exit()
}
