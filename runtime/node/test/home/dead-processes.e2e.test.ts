// What a dead process has left is taken over, even while its id is still or again in use.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { processStart } from '@myelin/base/system'
import { eventually } from '@myelin/testkit'
import { CertificateRegister } from '../../../../packages/authority/src/register/certificate-register.ts'
import { claimWork } from '../../../../packages/authority/src/register/work-claim.ts'
import { makePartial } from '../../../agent/src/backup/new-folder.ts'

const onLinux = { skip: process.platform !== 'linux' && 'needs /proc' }

/** Ids and starts: of a zombie, of a process whose id another one has, and twice of one that runs. */
async function processes(t: TestContext): Promise<unknown[][]> {
  const parent = spawn('sh', ['-c', 'sleep 30 & echo $!; exec sleep 30'])
  t.after(() => parent.kill())
  const zombie = Number(String(await once(parent.stdout, 'data')))
  const statOf = (pid: unknown) => readFileSync(`/proc/${pid}/stat`, 'utf8')
  await eventually(() => statOf(parent.pid).includes('(sleep)'))
  process.kill(zombie)
  await eventually(() => statOf(zombie).includes(') Z '))
  return [[zombie], [parent.pid, 1], [parent.pid, processStart(parent.pid)], [parent.pid]]
}

test('the partial backup of a dead process is removed', onLinux, async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'myelin-dead-'))
  t.after(() => rmSync(root, { recursive: true }))
  const folder = join(root, 'saved')
  const left = (await processes(t)).map((one) =>
    mkdtempSync(`${folder}.partial-${hostname()}-${one.join('-')}-`),
  )
  await makePartial(folder)
  assert.deepEqual(left.map(existsSync), [false, false, true, true])
})

test('the work of a dead process at an authority is taken over', onLinux, async (t) => {
  using register = CertificateRegister.open(':memory:')
  const taken: boolean[] = []
  for (const [pid, ...start] of await processes(t)) {
    await register.write(() => register.set('claim key', [9, pid, 'id', ...start].join(' ')))
    taken.push(await claimWork(register, 'key', 0))
  }
  assert.deepEqual(taken, [true, true, false, false])
})
