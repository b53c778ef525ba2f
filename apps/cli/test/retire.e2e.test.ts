// An operator retires a measurement while the authority serves, and restores an earlier backup.

import assert from 'node:assert/strict'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import {
  AuthorityServer,
  attestationOf,
  type EnrolOptions,
  enrol,
  renewEnrolled,
  useGrants,
} from '@myelin/authority'
import { systemClock as clock } from '@myelin/base/system'
import { agentRequest } from '@myelin/fixtures/certificates/test-authority'
import { runMyelin } from '@myelin/fixtures/command/run-myelin'
import { tpmMissing } from '@myelin/fixtures/keys/software-tpm'
import { amdChip, certifiedTpm, freshTpm } from '@myelin/fixtures/keys/stand-ins'
import { MemoryKey } from '@myelin/identity'
import { createAgent } from '@myelin/node'
import { eventually, freePort, skipWithoutTool } from '@myelin/testkit'
import { openAuthority } from '../src/authority/authority-home.ts'

const skip = skipWithoutTool('openssl')
const [old, next, third] = ['ab'.repeat(48), 'cd'.repeat(48), 'ef'.repeat(48)]
const newKey = () => MemoryKey.generate('ecdsa-p256')

async function scene() {
  const stack = new AsyncDisposableStack()
  const { path: cwd } = stack.use(await mkdtempDisposable(join(tmpdir(), 'myelin-retire-')))
  const run = (line: string) => runMyelin(line.split(' '), { cwd })
  const done = async (line: string) => {
    const { code, stdout, stderr } = await run(line)
    assert.equal(code, 0, stderr)
    return stdout
  }
  await done(`ca init --url http://127.0.0.1:${await freePort()}`)
  await done('ca intermediate europe')
  const options = { ca: join(cwd, '.myelin-ca') }
  const { authority } = stack.use(
    await openAuthority({ options, environment: {}, holdsAudit: true }),
  )
  const names = [{ kind: 'ip', value: Uint8Array.of(127, 0, 0, 1) }] as const
  const server = stack.use(
    await AuthorityServer.start({ authority, https: { host: '127.0.0.1', port: 0, names } }),
  )
  const token = async (measurement: string, root: Uint8Array, lifetimeMs?: number) => {
    const made = await authority.tokens.create({
      grant: { profile: 'agent', subject: { commonName: 'lab-7' }, lifetimeMs },
      url: `https://127.0.0.1:${server.ports[0]}`,
      attested: {
        kind: measurement === freshTpm ? 'tpm' : 'sev-snp',
        measurements: [measurement],
        roots: [root],
      },
    })
    return made.ok ? made.value.text : assert.fail(made.fault)
  }
  return Object.assign(stack, { cwd, run, done, authority, token })
}

test('renewals and open tokens take the successor of a retired measurement', { skip }, async () => {
  await using at = await scene()
  const chip = amdChip()
  const booted = (byte: number): Pick<EnrolOptions, 'attester' | 'clock' | 'key'> => ({
    clock,
    key: newKey(),
    attester: () => ({
      evidence: async (data) => ({
        report: chip.report(data, 0, 0, byte),
        certificates: [chip.vcek],
      }),
    }),
  })
  const currentKey = newKey()
  const current = await enrol({
    ...booted(0xab),
    token: await at.token(old, chip.root),
    key: currentKey,
  })
  const renew = (byte: number) => renewEnrolled({ ...booted(byte), current, currentKey })
  const token = await at.token(old.toUpperCase(), chip.root)
  const unrelated = await at.token('01'.repeat(48), chip.root)
  assert.match(await at.done('ca show'), /lab-7.*sev-snp abababab/)
  assert.match((await at.run(`ca retire ${next}`)).stderr, /no token or certificate/)
  assert.match(await at.done(`ca retire ${old}`), /CN=lab-7.*--revoke/s)
  for (const byte of [0xab, 0xcd]) await assert.rejects(renew(byte), /evidence_measurement/)
  await assert.rejects(enrol({ ...booted(0xab), token }), /evidence_measurement/)
  await assert.rejects(at.token(old, chip.root), /is retired/)
  // This is a request whose evidence was accepted just before.
  const late = await at.authority.issue({
    ...agentRequest(),
    attestation: attestationOf(current.certificate),
  })
  assert.equal(late.ok || late.fault, 'evidence_measurement')

  await at.done(`ca retire ${old} --successor ${next}`)
  const { certificate } = await renew(0xcd)
  await assert.rejects(enrol({ ...booted(0xcd), token: unrelated }), /evidence_measurement/)
  await at.done(`ca retire ${next} --successor ${third}`)
  await enrol({ ...booted(0xef), token })
  assert.match(await at.done(`ca retire ${old} --revoke`), /lab-7.*revoked/)
  await assert.rejects(renew(0xef), /certificate_revoked/)
  assert.equal(at.authority.certificate(certificate.serialNumber)?.revokedMs, undefined)
  await at.done(`ca retire ${old} --undo`)
  await enrol({ ...booted(0xab), token: await at.token(old, chip.root) })
})

test('a restore keeps later grants and retirements, and allows no successor', async () => {
  await using at = await scene()
  await at.token(old, Uint8Array.of(1))
  await at.done('backup saved --ca .myelin-ca')
  await at.done(`ca retire ${old} --successor ${next}`)
  const readGrants = async () => ({ cluster: 'one', owner: '', grants: [] })
  await useGrants({ parts: { ...at.authority.parts, readGrants } }, { name: 'lab' })
  const printed = await at.done('restore saved --to back --after .myelin-ca')
  assert.match(printed, /taken since: 2\n/)
  assert.ok(printed.includes(`ca retire ${old} --successor ${next}`), printed)
  const { grants, retired } = JSON.parse(await at.done('ca show --ca back --json'))
  assert.deepEqual(
    [grants, retired],
    ['the list lab of a cluster', [{ measurement: old, successors: [] }]],
  )
})

test('status says what to do after a renewal with a retired measurement', {
  skip: skip || tpmMissing,
}, async () => {
  await using at = await scene()
  const tpm = await certifiedTpm()
  await using agent = await createAgent({
    home: join(at.cwd, '.myelin'),
    certificates: { evidenceTcti: tpm.tcti, revocation: 'off' },
    control: true,
  })
  await agent.security.certificates.enrol(await at.token(freshTpm, tpm.root, 30_000))
  await at.authority.measurements.retire(freshTpm)
  let said = ''
  await eventually(async () => {
    said = (await at.run('status')).stdout.replaceAll(/\s+/g, ' ')
    return said.includes('evidence_measurement')
  })
  assert.match(said, /boot the software that its authority accepts/)
  assert.doesNotMatch(said, /start its authority/)
})

test('a backup has the chain for evidence, and warns if that is missing', async () => {
  await using at = await scene()
  await at.done('init')
  const set = '--set certificates.evidenceChainFile=vcek.pem'
  assert.match(
    (await at.run(`backup first ${set}`)).stderr,
    /evidenceChainFile names .*does not exist/,
  )
  await writeFile(join(at.cwd, 'vcek.pem'), '')
  assert.match(await at.done(`backup second ${set}`), /with the settings in .*vcek\.pem/)
})
