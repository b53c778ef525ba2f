// A backup that outlasts the certificate in it.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { systemClock } from '@myelin/base/system'
import { runningAuthority } from '@myelin/fixtures/certificates/running-authority'
import { createAgent, restoreFolder, saveFolder } from '@myelin/node'

const root = mkdtempSync(join(tmpdir(), 'myelin-restore-certificate-'))
after(() => rmSync(root, { recursive: true, force: true }))
const place = (name: string) => join(root, name)

test('a restore says if the certificate has expired or ends soon', async () => {
  await using running = await runningAuthority()
  const [home, from] = [place('home'), place('backup')]
  {
    await using agent = await createAgent({ home })
    await agent.security.certificates.enrol(await running.token('ann'))
  }
  await saveFolder({ folder: home, target: from })
  const issued = running.authority.certificates(10).find(({ subject }) => subject.includes('ann'))
  const endMs = issued?.notAfterMs ?? assert.fail()
  const end = new Date(endMs).toISOString()
  for (const after of [undefined, home]) {
    const stepAt = async (minutes: number) => {
      const clock = { ...systemClock, wallMs: () => endMs + minutes * 60_000 }
      const folder = place(`${after ? 'after' : 'plain'}${minutes}`)
      const { todo } = await restoreFolder({ from, folder, clock, after })
      return todo.filter((step) => step.includes('certificate')).join()
    }
    assert.equal(await stepAt(-61), '')
    assert.match(await stepAt(-59), new RegExp(`expires at ${end}; start the agent before`))
    assert.match(await stepAt(1), new RegExp(`expired at ${end}.*myelin ca token.*myelin enrol`))
    assert.match(await stepAt(2), /\(CN=ann; capabilities: forward-propagation, /)
  }
})

test('a damaged certificate does not stop a restore', async () => {
  const [home, from, folder] = [place('damaged'), place('damaged-backup'), place('restored')]
  await (await createAgent({ home })).close()
  writeFileSync(join(home, 'certificate.json'), '{')
  await assert.rejects(
    saveFolder({ folder: home, target: from }),
    /certificate.json, which is damaged/,
  )
  writeFileSync(join(home, 'certificate.json'), '{"chain":7}')
  await saveFolder({ folder: home, target: from })
  assert.ok('certificate.json' in (await restoreFolder({ from, folder })).files)
})
