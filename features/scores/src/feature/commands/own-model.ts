// myelin model commit, allow and commitment: what the owner of a model runs.

import { base64urlEncode } from '@myelin/base'
import {
  agentOptions,
  CliError,
  defineCommand,
  numberOption,
  type Output,
  printable,
  readInputFile,
} from '@myelin/command'
import { classesMax, inputsMax, proofsMax, samplesPerProof } from '../../limits.ts'
import type { ScoreMethods, ShownCommitment } from '../control.ts'

export const modelCommit = defineCommand({
  name: 'model commit',
  summary: 'Commit to a linear model, to prove its score without showing it.',
  details: [
    `The model may have ${inputsMax} inputs and ${classesMax} classes. Its weights are rounded to 8 bits, and stored in the home with a salt. No peer may challenge it until you run "myelin model allow".`,
  ],
  options: {
    replace: {
      kind: 'flag',
      describes: 'End the commitment to another model, and its allowances.',
    },
    ...agentOptions,
  },
  operands: { file: { describes: 'The .safetensors file of a training on tables.' } },
  examples: ['myelin model commit model.safetensors'],
  run: async ({ operands, options, host, output, signal }) => {
    const [{ tableModelFromFile }, { quantiseModel }] = await Promise.all([
      import('@myelin/learning/tables'),
      import('../../quantise.ts'),
    ])
    const bytes = readInputFile(operands.file)
    const model = tableModelFromFile(bytes)
    if (!model.ok)
      throw new CliError('CLI_INPUT', `cannot use ${operands.file} as the model: ${model.fault}`)
    // A model that does not fit may be too large for a call, too.
    quantiseModel(model.value)
    await using control = await host.openAgent<ScoreMethods>(options)
    const params = { file: base64urlEncode(bytes), replace: options.replace }
    return print(await control.call('score-commit', params, signal), output)
  },
})

export const modelAllow = defineCommand({
  name: 'model allow',
  summary: 'Let a peer ask for proofs about the committed model.',
  details: [
    `A proof covers ${samplesPerProof} samples, and costs you about half a minute and 2 GB of memory. It tells the peer up to 7 bits about the weights, so enough proofs on chosen samples reveal the model.`,
  ],
  options: {
    proofs: {
      kind: 'text',
      value: 'N',
      describes: 'How many it may ask for from now on, or 0 (default 1).',
    },
    ...agentOptions,
  },
  operands: { peer: { describes: 'Name or id of the agent.' } },
  examples: ['myelin model allow bob --proofs 3'],
  run: async ({ operands: { peer }, options, host, output, signal }) => {
    const proofs = numberOption('proofs', options.proofs, { min: 0, max: proofsMax }) ?? 1
    await using control = await host.openAgent<ScoreMethods>(options)
    return print(await control.call('score-allow', { peer, proofs }, signal), output)
  },
})

export const modelCommitment = defineCommand({
  name: 'model commitment',
  summary: 'Show the commitment, and the proofs that peers may still ask for.',
  options: agentOptions,
  examples: ['myelin model commitment'],
  run: async ({ options, host, output, signal }) => {
    await using control = await host.openAgent<ScoreMethods>(options)
    return print(await control.call('score-commitment', {}, signal), output)
  },
})

function print(shown: ShownCommitment, output: Output): number {
  output.result(shown, function* () {
    const { commitment, allowances } = shown
    if (commitment === undefined) return yield 'no model; run "myelin model commit FILE"'
    yield `commitment ${commitment}`
    for (const { agent, name, proofs } of allowances)
      yield `${printable(name || agent)} may ask for ${proofs} ${proofs === 1 ? 'proof' : 'proofs'}`
    if (allowances.length === 0) yield 'no peer may challenge it; run "myelin model allow PEER"'
  })
  return 0
}
