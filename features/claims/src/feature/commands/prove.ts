// myelin claim prove: writes a proof of a claim that others can check.

import { agentOptions, defineCommand } from '@myelin/command'
import type { ClaimMethods } from '../protocol.ts'

export const claimProve = defineCommand({
  name: 'claim prove',
  summary: 'Prove who has a name, or what was spent, to someone who is no member.',
  details: ['Prints the proof, which "myelin claim verify" checks.'],
  options: { ...agentOptions },
  operands: { name: { describes: 'A name or a budget.' } },
  examples: ['myelin claim prove nightly-build > proof.json'],
  run: async ({ operands, options, host, output, signal }) => {
    await using control = await host.openAgent<ClaimMethods>(options)
    const proof = await control.call('claim-prove', operands, signal)
    output.result(proof, () => [JSON.stringify(proof)])
    return 0
  },
})
