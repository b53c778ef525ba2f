import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { base64urlDecode, hexEncode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { AgentKeys, publicKeyOf } from '@myelin/identity'
import { verifies } from '@myelin/testkit'
import { type VaultProof, verifyProof } from '../src/receipts/proof.ts'
import type { Vault } from '../src/vault.ts'
import { Copies } from './copies.ts'

const hasCwt = spawnSync('python3', ['-c', 'import cwt, cbor2']).status === 0

async function filled(batches: number): Promise<Vault> {
  const vault = new Copies().open()
  for (let i = 0; i < batches; i += 1) await vault.set(`entry/${i}`, { number: i })
  return vault
}

const bytesOf = (text: string) => base64urlDecode(text) as Uint8Array

test('a proof shows one change to a stranger, and nothing else', async () => {
  verifies('R234')
  const vault = await filled(300)
  const proof = await vault.prove('entry/7')
  const verified = verifyProof(JSON.parse(JSON.stringify(proof)))
  assert.ok(verified.ok)
  const { by, keptBy, key, value } = verified.value
  assert.equal(by, vault.founder)
  assert.equal(keptBy, vault.founder)
  assert.deepEqual({ key, value }, { key: 'entry/7', value: { number: 7 } })
})

test('a proof with any changed part is refused', async () => {
  const vault = await filled(5)
  const proof = await vault.prove('entry/3')
  const other = await vault.prove('entry/4')
  const faults: Partial<Record<keyof VaultProof, string>> = {
    head: 'proof_signature',
    signature: 'proof_signature',
    index: 'proof_change',
    sealedHash: 'proof_change',
    change: 'proof_change',
    salt: 'proof_change',
    receipt: 'proof_receipt',
  }
  for (const [part, fault] of Object.entries(faults)) {
    const changed = { ...proof, [part]: other[part as keyof VaultProof] }
    assert.deepEqual(verifyProof(changed), { ok: false, fault }, part)
  }
  assert.deepEqual(verifyProof({}), { ok: false, fault: 'proof_malformed' })
})

test('the COSE library of Python accepts receipts at every size of the tree', {
  tags: ['slow'],
  skip: hasCwt ? false : 'no cwt for Python',
}, async () => {
  verifies('R234')
  const vault = await filled(11)
  for (const number of [0, 3, 10]) {
    const proof = await vault.prove(`entry/${number}`)
    const id = hexEncode(sha256(bytesOf(proof.head)))
    const words = [hexEncode(bytesOf(proof.receipt)), id, hexEncode(publicKeyOf(vault.founder))]
    const check = join(import.meta.dirname, 'check-receipt.py')
    const run = spawnSync('python3', [check, ...words], { encoding: 'utf8' })
    assert.equal(run.stdout, `entry ${number} of 11\n`, run.stderr)
    const stranger = hexEncode(AgentKeys.generate(new Copies('other').random).publicKey)
    const refused = spawnSync('python3', [check, ...words.slice(0, 2), stranger])
    assert.notEqual(refused.status, 0)
  }
})
