// The sources of evidence: a software TPM, a stand-in for the kernel, and a command.

import assert from 'node:assert/strict'
import { createPublicKey, X509Certificate } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { test } from 'node:test'
import { challengeTpm, machineAttester, verifyEvidence } from '@myelin/attestation'
import { systemRandom as random } from '@myelin/base/system'
import { tpmMissing } from '@myelin/fixtures/keys/software-tpm'
import { amdChip, certifiedTpm } from '@myelin/fixtures/keys/stand-ins'
import { skipWithoutTool, verifies } from '@myelin/testkit'
import { type TsmFiles, tsmReport } from '../src/tsm-report.ts'

const skip = skipWithoutTool('openssl')
const nonce = new Uint8Array(32).fill(0x5a)

test('a TPM opens our credential, and tpm2_checkquote accepts its quote', {
  skip: skip || tpmMissing,
}, async () => {
  verifies('R203')
  const tpm = await certifiedTpm()
  const source = await machineAttester({ tcti: tpm.tcti })({
    kind: 'tpm',
    registers: [7, 0],
  })
  await using stack = new AsyncDisposableStack()
  stack.defer(async () => source[Symbol.asyncDispose]?.())
  const { endorsement, activate } = source.tpm ?? assert.fail()
  const made = challengeTpm(endorsement, { roots: [tpm.root] }, { secret: nonce, random })
  assert.ok(made.ok)
  // More often than a TPM has room for sessions.
  for (let turn = 0; turn < 5; turn++) assert.deepEqual(await activate(made.credential), nonce)
  const evidence = await source.evidence(nonce)
  assert.ok((await verifyEvidence(evidence, { keys: [made.key], nonce })).ok)
  const { attest, signature } = JSON.parse(String(Buffer.from(evidence.report)))
  const key = createPublicKey({ key: Buffer.from(made.key), type: 'spki', format: 'der' })
  writeFileSync(tpm.path('ak.pem'), key.export({ type: 'spki', format: 'pem' }))
  writeFileSync(tpm.path('attest'), attest, 'base64')
  writeFileSync(tpm.path('signature'), signature, 'base64')
  const check = (hex: string) =>
    tpm.run(`tpm2 checkquote -u ak.pem -m attest -s signature -g sha256 -q ${hex}`)
  check('5a'.repeat(32))
  assert.throws(() => check('5b'.repeat(32)))
  const later = { roots: [tpm.root], atMs: Date.now() + 31 * 86_400_000 }
  const expired = challengeTpm(endorsement, later, { secret: nonce, random })
  assert.equal(expired.ok || expired.fault, 'evidence_expired')
})

test('a report of the kernel comes with the certificates of the host', { skip }, async () => {
  const chip = amdChip()
  const table = Buffer.alloc(48).fill(1, 0, 16)
  table.writeUInt32LE(48, 16)
  table.writeUInt32LE(chip.vcek.length, 20)
  let [generation, writers, entries] = [0, 1, 0]
  let inblob: Uint8Array = new Uint8Array(0)
  const kernel: TsmFiles = {
    mkdtemp: async (prefix) => `${prefix}${++entries}`,
    rmdir: async () => void entries--,
    writeFile: async (path, data) => {
      assert.deepEqual([basename(path), data.length], ['inblob', 64])
      inblob = data
      generation += writers
    },
    readFile: async (path) =>
      ({
        provider: Buffer.from('sev_guest\n'),
        generation: Buffer.from(`${generation}\n`),
        outblob: chip.report(inblob),
        auxblob: Buffer.concat([table, chip.vcek]),
      })[basename(path)] ?? assert.fail(path),
  }
  const evidence = await tsmReport('sev-snp', nonce, kernel)
  assert.ok((await verifyEvidence(evidence, { kind: 'sev-snp', roots: [chip.root], nonce })).ok)
  await assert.rejects(tsmReport('tdx', nonce, kernel), /provider is sev_guest/)
  writers = 2
  await assert.rejects(tsmReport('sev-snp', nonce, kernel), /another program/)
  assert.equal(entries, 0)
})

test('a command gives evidence, and its failure has a name', {
  skip: skip || process.platform === 'win32',
}, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-evidence-'))
  t.after(() => rmSync(folder, { recursive: true }))
  const file = (name: string, content: string | Uint8Array) => {
    writeFileSync(join(folder, name), content, { mode: 0o700 })
    return join(folder, name)
  }
  const chip = amdChip()
  const chainFile = file('chain.pem', new X509Certificate(chip.vcek).toString())
  const given = async (script: string) => {
    const command = file('command', `#!/bin/sh\n${script}\n`)
    const source = await machineAttester({ command, chainFile })({ kind: 'sev-snp', registers: [] })
    return await source.evidence(nonce)
  }
  const report = file('report', chip.report(nonce))
  const evidence = await given(`[ "$* $HOME" = "sev-snp ${'5a'.repeat(32)} " ] && cat "${report}"`)
  assert.ok((await verifyEvidence(evidence, { kind: 'sev-snp', roots: [chip.root], nonce })).ok)
  for (const script of ['exit 1', 'exec head -c 300000 /dev/zero'])
    await assert.rejects(given(script), { code: 'ATTESTATION_EVIDENCE' })
  const bare = await machineAttester()({ kind: 'nitro', registers: [] })
  await assert.rejects(bare.evidence(nonce), /needs a command/)
})
