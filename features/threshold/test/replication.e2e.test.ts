// Four daemons on loopback keep the register of their authority in a PBFT cluster. Operators type only
// the commands of the guide, and OpenSSL verifies what they get.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { enrol, renewEnrolled } from '@myelin/authority'
import { systemClock as clock } from '@myelin/base/system'
import { type Machine, until } from '@myelin/fixtures/duties'
import { openScene } from '@myelin/fixtures/duties/stage'
import { MemoryKey } from '@myelin/identity'
import { freePort, skipWithoutTool, verifies } from '@myelin/testkit'
import { approved, done, refused } from './operators.ts'
import { listed } from './replica-scene.ts'

verifies('R204')

interface Revocation {
  readonly serialNumber: string
  readonly list: number
}

async function shown(at: Machine): Promise<unknown> {
  const { issuers, certificates, network, url } = JSON.parse(await at.ok('ca', 'show', '--json'))
  return { issuers, certificates, network, url }
}

async function revoke(at: Machine, name: string): Promise<Revocation> {
  return JSON.parse(await at.ok('ca', 'revoke', name, '--json')).revoked[0]
}

/** Verifies a certificate in the folder of `holder` with the root and the lists of `at`. */
async function verify(at: Machine, holder: Machine, name: string): Promise<string> {
  const lists = await Promise.all(['root-1', 'europe-1'].map((one) => at.ok('ca', 'crl', one)))
  writeFileSync(join(at.folder, 'lists.pem'), lists.join(''))
  const trust = '-CAfile .myelin-ca/root.pem -crl_check_all -CRLfile lists.pem'.split(' ')
  const file = join(holder.folder, `${name}.pem`)
  const words = ['verify', '-x509_strict', ...trust, '-untrusted', file, file]
  const { stdout, stderr } = spawnSync('openssl', words, { cwd: at.folder })
  return `${stdout}${stderr}`
}

test('any of four members runs the authority while another is gone', {
  tags: ['slow'],
  skip: skipWithoutTool('openssl'),
}, async (t) => {
  await using opened = new AsyncDisposableStack()
  const { ann, bob, all } = await openScene('four', [], opened)
  const [, , cem, dia] = all as [Machine, Machine, Machine, Machine]
  const others = [bob, cem, dia]
  const [http, https] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`]
  const served = async (): Promise<string[]> => {
    const answer = await fetch(`http://${http}/crl/europe-1.crl`)
    return listed({ encoded: await answer.bytes() })
  }
  await done(ann, others, `ca init --members bob,cem,dia --threshold 3 --url http://${http}`)
  await done(ann, others, 'ca intermediate europe')
  for (const name of ['lab-1', 'lab-2']) await done(ann, [bob, cem], `ca issue ${name}`)
  const revocations = [await revoke(ann, 'lab-1')]

  await t.test('the register of an existing authority moves whole', async () => {
    const before = await shown(ann)
    await refused(ann, 'ca replicate', /cluster_missing.*cluster start bob cem dia --tolerates/)
    const start = (at: Machine) => {
      const names = all.filter((one) => one !== at).map(({ name }) => name)
      return at.ok('cluster', 'start', ...names, '--tolerates', 'byzantine')
    }
    await Promise.all(all.map(start))
    await refused(bob, 'ca replicate', /register_elsewhere/)
    assert.ok(!existsSync(join(bob.folder, '.myelin-ca')))
    await done(ann, others, 'ca replicate')
    await Promise.all([bob, cem].map((at) => at.ok('ca', 'replicate')))
    for (const at of [ann, bob]) assert.deepEqual(await shown(at), before)
  })

  await t.test('with the founder dead, others issue, serve and revoke', async () => {
    await ann.kill()
    await dia.ok('ca', 'replicate')
    await done(bob, [cem, dia], 'ca issue lab-3')
    assert.match(await verify(cem, bob, 'lab-3'), /lab-3.pem: OK/)
    const server = await approved(cem, [bob, dia], `ca serve --http ${http} --https ${https}`)
    await server.line(/enrolment, renewal/)
    using currentKey = MemoryKey.generate('ecdsa-p256')
    using key = MemoryKey.generate('ecdsa-p256')
    const token = await done(bob, [cem, dia], `ca token lab-4 --at https://${https}`)
    const current = await enrol({ token, key: currentKey, clock })
    await renewEnrolled({ current, currentKey, key, clock })
    revocations.push(...(await Promise.all([revoke(bob, 'lab-2'), revoke(dia, 'lab-3')])))
    assert.equal(new Set(revocations.map(({ list }) => list)).size, 3)
    const serials = revocations.map(({ serialNumber }) => serialNumber).sort()
    await until(async () => assert.deepEqual(await served(), serials))
  })

  await t.test('without a quorum, no command reports success, and lists are served', async () => {
    await dia.kill()
    const [show] = await Promise.all([
      bob.run('ca', 'show'),
      refused(bob, 'ca revoke lab-4', /cluster_unavailable/),
    ])
    assert.match(show.stderr, /this replica may be out of date/)
    assert.doesNotMatch(show.stdout, /lab-4.*revoked/)
    assert.equal((await served()).length, 3)
  })

  await t.test('after a restart of all, the founder has caught up, and numbers go on', async () => {
    await Promise.all([bob.kill(), cem.kill()])
    await Promise.all(all.map((at) => at.up()))
    assert.match(await until(() => verify(ann, bob, 'lab-3')), /certificate revoked/)
    const { list } = await revoke(ann, 'lab-4')
    assert.ok(revocations.every((earlier) => earlier.list < list))
    for (const at of others) assert.deepEqual(await shown(at), await shown(ann))
    const rootOf = ({ folder }: Machine) =>
      readFileSync(join(folder, '.myelin-ca/root.pem'), 'utf8')
    assert.equal(rootOf(dia), rootOf(ann))
  })
})
