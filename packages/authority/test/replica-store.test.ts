import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { systemClock as clock, systemRandom as random } from '@myelin/base/system'
import { snapshotCertificatesMin, snapshotExpiredMs } from '../src/limits.ts'
import { CertificateRegister } from '../src/register/certificate-register.ts'
import type { RegisterLog } from '../src/replica/register-log.ts'
import { RegisterReplica } from '../src/replica/register-replica.ts'

test('the snapshot of a large register leaves out only replaced certificates that expired long ago', async () => {
  using register = CertificateRegister.open(':memory:')
  const nowMs = 2 * snapshotExpiredMs
  const add = (name: string, subject: string, notAfterMs = 1) =>
    register.addCertificate({
      serialNumber: Buffer.from(name),
      issuer: 'root-1',
      profile: name === 'issuer' ? 'intermediate' : 'agent',
      subject,
      certificate: Buffer.of(),
      issuedMs: 0,
      notAfterMs,
    })
  await register.write(() => {
    register.run("INSERT INTO issuers VALUES ('root-1', 'root', 1, 0, '', '', NULL, 0, 0)")
    for (const name of ['replaced', 'revoked', 'issuer']) add(name, 'lab')
    register.revoke(Buffer.from('revoked'), 1, 'unspecified')
    add('recent', 'lab', nowMs - snapshotExpiredMs + 1)
    add('last', 'retired')
    for (let count = 0; count < snapshotCertificatesMin; count += 1) add(`${count}`, 'lab')
  })
  const parts = { registerLog: {} as RegisterLog, clock, random, log: silentLogger }
  const { store } = register.attach((database) => new RegisterReplica(database, parts))
  store.create()
  const names = store
    .snapshot(nowMs)
    .changes.filter(({ table }) => table === 'certificates')
    .map(({ key }) => Buffer.from(key[0] as Uint8Array).toString())
  assert.deepEqual(names.slice(0, 5), ['revoked', 'issuer', 'recent', 'last', '0'])
  assert.equal(names.length, snapshotCertificatesMin + 4)
})
