// myelin claim verify: checks the proof of a claim. It needs no network.

import { defineCommand, printable, readProof, storedLine } from '@myelin/command'

export const claimVerify = defineCommand({
  name: 'claim verify',
  summary: 'Check the proof of a claim, offline.',
  details: [
    'The exit code is 1 if the proof is not valid. Make sure that the members are those that you mean: any agents can start a register.',
  ],
  options: {},
  operands: { proof: { describes: 'File from "myelin claim prove".' } },
  examples: ['myelin claim verify proof.json'],
  run: async ({ operands, output }) => {
    const { verifyClaim } = await import('../../claim-proof.ts')
    const verified = verifyClaim(readProof(operands.proof))
    if (!verified.ok) {
      output.result({ isProved: false, fault: verified.fault }, () => [
        `NOT PROVED: ${verified.fault}`,
      ])
      return 1
    }
    const { holding, members, signers, isPostQuantum } = verified.value
    const proved = { isProved: true, ...holding, members, signers, isPostQuantum }
    output.result(proved, function* () {
      const name = storedLine(output, holding.name)
      if (holding.kind === 'budget')
        yield `proved: ${holding.spent} of ${holding.total} were spent from ${name}`
      else
        yield `proved: ${holding.owner === undefined ? 'no agent' : printable(holding.owner)} has ${name}`
      yield `${signers.length} of ${members.length} members have signed: ${signers.join(', ')}`
    })
    return 0
  },
})
