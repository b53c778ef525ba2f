// myelin vault verify: checks the proof of an entry. It needs neither the vault nor a network.

import { defineCommand, payloadLine, readProof, storedLine } from '@myelin/command'
import { verifyProof } from '../../receipts/proof.ts'
import { showDecoded, vaultValueLine } from './vault-value.ts'

export const vaultVerify = defineCommand({
  name: 'vault verify',
  summary: 'Check the proof of an entry, offline.',
  details: ['The exit code is 1 if the proof is not valid.'],
  options: {},
  operands: { proof: { describes: 'File from "myelin vault prove".' } },
  examples: ['myelin vault verify proof.json'],
  run: async ({ operands, output }) => {
    const verified = verifyProof(readProof(operands.proof))
    if (!verified.ok) {
      output.result({ isProved: false, fault: verified.fault }, () => [
        `NOT PROVED: ${verified.fault}`,
      ])
      return 1
    }
    const { key, kind, value, by, atMs, keptBy, keptAtMs } = verified.value
    const shown = showDecoded(value)
    const text = shown.msgpack === undefined ? payloadLine(shown) : vaultValueLine(shown)
    const part = kind === 'add' ? ' (what this writer has added, not the total)' : ''
    const facts = { by, atMs, keptBy, keptAtMs }
    output.result({ isProved: true, key, kind, ...shown, ...facts }, () => [
      `proved: ${by} has written this at ${new Date(atMs).toISOString()}`,
      `${kind} ${storedLine(output, key)}${value === undefined ? '' : `: ${storedLine(output, text, 2000)}`}${part}`,
      `${keptBy} had it at ${new Date(keptAtMs).toISOString()}`,
    ])
    return 0
  },
})
